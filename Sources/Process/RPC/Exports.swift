// Keeps `import RPC` working until its users import the modules that it was split into.
@_exported public import ChainRPC
@_exported public import EthJSON
@_exported public import EthRPC
@_exported public import JSON
@_exported public import RPCServer
