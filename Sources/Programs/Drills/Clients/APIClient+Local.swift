internal import ProgramKit

extension APIClient {
  /// Makes `local` the level of the requests that name none, and returns the client. Any other read
  /// would fetch what its node lacks, and so hide it, and would fail in a minority.
  func workingLocally() -> APIClient {
    consistency = "local"
    return self
  }
}
