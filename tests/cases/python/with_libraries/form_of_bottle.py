# A form with a file and an accent, sent to an application of bottle.
import io
import bottle

app = bottle.Bottle()


@app.route("/hello/<name>")
def hello(name):
    return {"hello": name}


@app.post("/form")
def form():
    upload = bottle.request.files.get("file")
    return "%s|%s|%s" % (bottle.request.forms.getunicode("key"), upload.raw_filename,
                         upload.file.read())


@app.get("/page")
def page():
    return bottle.template("% for x in items:\n{{x}};\n% end\n", items=["<a>", "b"])


def ask(method, path, body=b"", kind=""):
    told = []
    environ = {"REQUEST_METHOD": method, "PATH_INFO": path, "QUERY_STRING": "", "SERVER_NAME": "x",
               "SERVER_PORT": "80", "SERVER_PROTOCOL": "HTTP/1.1", "wsgi.input": io.BytesIO(body),
               "wsgi.url_scheme": "http", "wsgi.errors": io.StringIO(),
               "CONTENT_LENGTH": str(len(body)), "CONTENT_TYPE": kind}
    body = b"".join(app(environ, lambda status, headers, *more: told.append(status)))
    print(told[0], body[:80])


ask("GET", "/hello/ann")
ask("GET", "/page")
ask("GET", "/nowhere")
ask("POST", "/form", "\r\n".join([
    "--B", 'Content-Disposition: form-data; name="key"', "", "cérémonie", "--B",
    'Content-Disposition: form-data; name="file"; filename="a.txt"', "Content-Type: text/plain",
    "", "data", "--B--", ""]).encode(),
    "multipart/form-data; boundary=B")
