internal import Certificates
internal import Configuration
internal import CoreKit
internal import HTTPServer
internal import Platform
internal import Primitives
internal import SwarmRuntime
internal import Telemetry

/// The API's certificate. Its files are read again periodically, because nothing signals a node
/// when a mounted secret changes.
final class CertificateWatcher {
  private static let interval = TimeSpan.seconds(10)

  private unowned let node: NodeHost
  private let serve: (HTTPServerCertificate) -> Bool
  private var served: HTTPServerCertificate
  private var validity: CertificateValidity?
  private var nextPoll: Instant
  private var isReading = false
  /// The reason for the last rejection, which is logged only once.
  private var lastFault: String?

  /// Watches the files of `certificate`. `serve` installs a pair, unless that is unusable.
  init(
    _ certificate: HTTPServerCertificate, of node: NodeHost,
    serve: @escaping (HTTPServerCertificate) -> Bool
  ) {
    self.node = node
    self.serve = serve
    served = certificate
    validity = CertificateValidity(pem: certificate.certificatePEM)
    nextPoll = node.moment.instant + Self.interval
  }

  var expiresMilliseconds: UInt64? { validity?.end }

  /// The reason for the condition `certificate-expiring`, if it holds.
  var warning: String? {
    let now = SystemClock.wallMilliseconds
    guard let end = validity?.end, end < now + CertificateValidity.warningMilliseconds else {
      return nil
    }
    let time = CalendarTime.text(milliseconds: end)
    return "the API certificate \(end < now ? "expired" : "expires") at \(time)"
  }

  /// Reads the files if that is due, on another thread.
  func poll() {
    guard !isReading, node.moment.instant >= nextPoll else { return }
    isReading = true
    let servedBefore = served
    node.fleet.offload { [configuration = node.configuration] in
      try NodeStart.certificate(configuration)
    } completion: { [self] result in
      isReading = false
      nextPoll = node.moment.instant + Self.interval
      // After a reload in the meantime, the result may be the older pair.
      guard served == servedBefore else { return }
      if case .success(served) = result { return lastFault = nil }
      adopt(result)
    }
  }

  /// Reads the files now, at the operator's request.
  func reload() {
    lastFault = nil
    adopt(Result { try NodeStart.certificate(node.configuration) })
  }

  /// Serves a new pair. One that is unusable changes nothing.
  private func adopt(_ result: Result<HTTPServerCertificate?, any Error>) {
    do {
      guard let pair = try result.get() else { return }
      let dates = CertificateValidity(pem: pair.certificatePEM)
      if let dates, !(dates.begin...max(dates.begin, dates.end) ~= SystemClock.wallMilliseconds) {
        throw StartError("the certificate has expired, or is not valid yet")
      }
      guard serve(pair) else {
        throw StartError("the files are malformed, or the key does not match the certificate")
      }
      served = pair
      validity = dates
      lastFault = nil
      node.logger.log(.info, "certificate reloaded")
      // Conditions are cached, and would contradict the metric of the expiry.
      node.fleet.main.checkHealth(force: true)
    } catch {
      guard lastFault != "\(error)" else { return }
      lastFault = "\(error)"
      node.logger.log(.error, "certificate not reloaded", ["reason": "\(error)"])
    }
  }
}
