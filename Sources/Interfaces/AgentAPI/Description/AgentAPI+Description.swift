internal import ServiceKit
package import AgentService

extension AgentAPI {
  /// The description of the interface, byte for byte as `GET /openapi.json` gives it.
  package static var openAPI: [UInt8] { OpenAPIDocument.bytes30 }

  /// The endpoints of all routes, also of those that the description omits.
  package static var endpoints: [ServiceEndpoint] { Route.all.map(\.endpoint) }
}
