internal import ServiceKit
package import AgentService

extension AgentAPI {
  /// The OpenAPI document, exactly as `GET /openapi.json` returns it.
  package static var openAPI: [UInt8] { OpenAPIDocument.bytes30 }

  /// The endpoints of all routes, including those that the document omits.
  package static var endpoints: [ServiceEndpoint] { Route.all.map(\.endpoint) }
}
