/* The page `/screen?user=NAME`: one screen, as large as the browser's window. */

import { redeemLink } from './access.js';
import { beginCommand } from './command.js';
import { h } from './dom.js';
import { Screen } from './screen.js';

const user = new URLSearchParams(location.search).get('user') ?? '';
const body = h('main'), tools = h('div.screen-tools');
beginCommand();
document.title = user ? `${user} \u2013 Eidolon` : 'Eidolon';
document.body.append(body, tools);
redeemLink().then(() => new Screen(user, body, tools, true).focus());
