/* Turns typed text into JSON text. Numbers stay text on their way, as JavaScript would round large
 * integers. What is ambiguous, or would not arrive exactly, throws an Error for the user. */

const STRING = /"(?:\\.|[^"\\])*"/g;
const TOKEN = new RegExp(`${STRING.source}|[^"[\\]{},]+|.`, 'g');
const PYTHON = new Map([['True', 'true'], ['False', 'false'], ['None', 'null']]);

const refuse = (text, why) => { throw new Error(`\u201c${text}\u201d ${why}.`); };
const digitsOf = (text) => text.replace(/e.*|\D/gi, '').replace(/^0+|0+$/g, '');

/* A comma is a decimal point, unless it could separate thousands. */
export function numberJson(typed) {
  const text = typed.trim(), plain = text.replace(',', '.'), value = Number(plain);
  if (/^[-+]?[1-9]\d{0,2},\d{3}$/.test(text)) refuse(text, `is ambiguous: write ${text.replace(',', '')} or ${plain}`);
  if (/^[-+]?\d+$/.test(text)) return String(BigInt(text));
  if (!/^[-+]?(\d+\.?\d*|\.\d+)(e[-+]?\d+)?$/i.test(plain)) refuse(text, 'is not a number');
  if (digitsOf(plain) !== digitsOf(String(value)) || !Number.isFinite(value)) refuse(text, `would become ${value}`);
  return /[.e]/.test(value) ? String(value) : `${value}.0`;
}

/* JSON, or else a word. */
export function valueJson(typed) {
  const text = PYTHON.get(typed.trim()) ?? typed.trim();
  try {
    JSON.parse(text);
  } catch (error) {
    if (/^[[{"]/.test(text)) refuse(text, `is not JSON: ${error.message}`);
    if (/^[-+]?[\d\s.,_]*$/.test(text)) refuse(text, 'is not a number as JSON writes it; put a text in double quotes');
    return JSON.stringify(text);
  }
  text.replace(STRING, '').match(/-?\d[\d.e+-]*/gi)?.forEach(numberJson);
  return text;
}

/* Values between commas, as an array. */
export function argumentsJson(typed) {
  const words = [''];
  let depth = 0;
  for (const token of typed.match(TOKEN) ?? []) {
    depth += '[{'.includes(token) - ']}'.includes(token);
    if (token === ',' && depth === 0) words.push('');
    else words[words.length - 1] += token;
  }
  if (words.some((word, at) => /^\s*[-+]?\d+$/.test(word) && /^\d/.test(words[at + 1])))
    refuse(typed.trim(), 'is ambiguous: write one number without a comma, or put a space between two');
  return `[${typed.trim() ? words.map(valueJson) : ''}]`;
}
