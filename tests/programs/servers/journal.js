// Appends each request's body to a file, by Node's own threads, and answers with the file's size.
const fs = require("fs/promises");
const server = require("http").createServer(async (request, response) => {
  for await (const piece of request) await fs.appendFile("/tmp/journal", piece);
  response.end(`${(await fs.stat("/tmp/journal")).size}`);
});
server.keepAliveTimeout = server.requestTimeout = server.headersTimeout = 0;
server.listen(8002);
