@_exported public import ControlService  // SHIM
@_exported public import MemoryService  // SHIM
@_exported public import ServiceKit  // SHIM
@_exported public import SwarmQueries  // SHIM

extension AgentService {  // SHIM: tests use `access.identify` instead
  package func identify(
    _ token: () throws(APIProblem) -> [UInt8], for kind: Access
  ) throws(APIProblem) -> Deferred<Credentials> { try access.identify(token, for: kind) }
}
