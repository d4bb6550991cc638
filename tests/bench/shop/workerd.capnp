# The command line names the configuration, the directory and the port. No worker reaches a network.
using Workerd = import "/workerd/workerd.capnp";

const keeping :Workerd.Config = (
  services = [
    (name = "shop", worker = (
      modules = .modules, compatibilityDate = .date, bindings = .bindings,
      durableObjectStorage = (localDisk = "disk"),
      durableObjectNamespaces = [
        (className = "Counter", uniqueKey = "counter", enableSql = true, preventEviction = true),
        (className = "Show", uniqueKey = "show", enableSql = true, preventEviction = true)])),
    .disk, .internet],
  sockets = .sockets);

const evicting :Workerd.Config = (
  services = [
    (name = "shop", worker = (
      modules = .modules, compatibilityDate = .date, bindings = .bindings,
      durableObjectStorage = (localDisk = "disk"),
      durableObjectNamespaces = [
        (className = "Counter", uniqueKey = "counter", enableSql = true),
        (className = "Show", uniqueKey = "show", enableSql = true)])),
    .disk, .internet],
  sockets = .sockets);

const date :Text = "2026-06-01";
const modules :List(Workerd.Worker.Module) = [(name = "shop", esModule = embed "workerd.mjs")];
const bindings :List(Workerd.Worker.Binding) = [
  (name = "counters", durableObjectNamespace = "Counter"),
  (name = "shows", durableObjectNamespace = "Show")];
const disk :Workerd.Service = (name = "disk", disk = (writable = true));
const internet :Workerd.Service = (name = "internet", network = (allow = []));
const sockets :List(Workerd.Socket) = [(name = "http", http = (), service = "shop")];
