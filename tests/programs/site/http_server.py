import socket
import threading


class Server:
    def __init__(self):
        self.routes = {}

    def route(self, path):
        def keep(function):
            self.routes[path] = function
            return function

        return keep

    def answer(self, client):
        try:
            request = client.recv(2048).decode()
            path = request.split(" ")[1]
            handler = self.routes.get(path)
            status = "200 OK" if handler else "404 Not Found"
            body = handler(request) if handler else "nothing here"
            if isinstance(body, str):
                body = body.encode()
            head = "HTTP/1.0 %s\r\nContent-Length: %d\r\n\r\n" % (status, len(body))
            client.sendall(head.encode() + body)
        finally:
            client.close()

    def run(self, port):
        listener = socket.socket()
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        listener.bind(("0.0.0.0", port))
        listener.listen(16)
        print("serving on port", port)
        while True:
            client, _ = listener.accept()
            threading.Thread(target=self.answer, args=(client,), daemon=True).start()
