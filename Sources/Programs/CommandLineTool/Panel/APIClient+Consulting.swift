internal import JSONText
internal import ProgramKit

extension APIClient {
  private static let pollMilliseconds = 10_000

  /// Opens a consultation, and waits for up to two minutes while the panel or the asker is at its
  /// limit.
  func consult(_ request: JSONValue, key: String) throws -> JSONValue {
    var backoff = Backoff(milliseconds: 120_000, delayMin: 250, delayMax: 5_000)
    while true {
      do {
        return try send(
          "POST", "/v1/consultations", request, key: key,
          retryPolicy: .standard(milliseconds: 10_000))
      } catch let refusal as APIRefusal where refusal.status == 429 {
        guard backoff.wait() else { throw refusal }
      }
    }
  }

  /// Waits for the end of a consultation, and fails over between nodes.
  func awaitConsultation(
    _ opened: JSONValue, progress: (String) -> Void = { _ in },
    afterError check: () throws -> Void = {}
  ) throws -> JSONValue {
    let path =
      "/v1/consultations/\(try opened.id(of: "the consultation"))"
      + "?waitMilliseconds=\(Self.pollMilliseconds)"
    var consultation = opened
    var backoff: Backoff?
    while consultation["receipt"] == nil {
      do {
        let next = try send(
          "GET", "\(path)&after=\(consultation["version"]?.integer ?? 0)",
          retryPolicy: .probe(milliseconds: Self.pollMilliseconds + 8_000))
        // A partitioned node reports no progress.
        if next["version"] == consultation["version"] {
          failOver()
        } else if next["receipt"] == nil {
          progress(next["summary"]?.string ?? "")
        }
        consultation = next
        backoff = nil
      } catch {
        try check()
        var outage = backoff ?? Backoff(milliseconds: 30_000)
        guard !APICredentials.areRejected(error), outage.wait() else { throw error }
        backoff = outage
        failOver()
      }
    }
    return consultation
  }
}
