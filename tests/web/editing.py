"""Scripts that reach into the editor of a page."""

VIEW = "document.querySelector('.cm-content')?.cmView.view"
TEXT = VIEW + "?.state.doc.toString()"
LENGTH = VIEW + "?.state.doc.length"
CURSOR_IS_SHOWN = ("(({viewport: {from, to}, state: {selection: {main: {head}}}}) => "
                   f"from <= head && head <= to)({VIEW})")
# Whether the browser would ask before it leaves the page.
ASKS = "!window.dispatchEvent(new Event('beforeunload', {cancelable: true}))"


def put_cursor(page, at=None):
    """Focuses the editor. By default the cursor goes to the end."""
    page.js(f"""const view = {VIEW}; view.focus();
        view.dispatch({{selection: {{anchor: arguments[0] ?? view.state.doc.length}}}});""", at)


def paste(page, text):
    page.js(f"const view = {VIEW}; view.dispatch(view.state.replaceSelection(arguments[0]))", text)
