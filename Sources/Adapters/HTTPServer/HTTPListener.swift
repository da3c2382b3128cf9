/// A listening HTTP server as its owner drives it; `HTTPServer` documents the members.
package protocol HTTPListener: AnyObject {
  var boundPort: UInt16 { get }
  var counters: HTTPServerCounters { get }
  var pollDescriptor: Int32 { get }
  var timeoutMilliseconds: Int? { get }
  var hasResumed: Bool { get }

  /// Handles what is ready.
  func run()
  /// Accepts no more requests.
  func quiesce()
  /// Closes every connection.
  func stop()
  /// Serves new connections with another certificate; false if it is unusable.
  func replaceCertificate(_ pair: HTTPServerCertificate) -> Bool
}

extension HTTPServer: HTTPListener {
  /// Starts a server on the network that the program was given.
  ///
  /// Safe: it is replaced only along with `System`.
  nonisolated(unsafe) package static var listen:
    (HTTPServerConfiguration, ByteBudget, @escaping Handler) throws -> any HTTPListener = {
      try HTTPServer(configuration: $0, budget: $1, handler: $2)
    }
}
