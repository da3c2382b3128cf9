internal import Configuration
internal import JSONText
internal import ProgramKit
internal import Primitives
internal import Records

extension NodeConfiguration {
  /// Returns the API address at which a node of this cluster responds. Only the initial members'
  /// addresses are at hand, and a server that does not identify itself is not counted.
  func runningMember() -> String? {
    genesis.voters.filter { !$0.isDiscoveredBySeed }
      .map { APICredentials.url(ofMember: "\($0.api)", listedBy: settings.apiURL) }
      .first(where: isMember)
  }

  private func isMember(at url: String) -> Bool {
    let credentials = APICredentials().completed(from: directory)
    do {
      let status = try credentials.client(polling: url, milliseconds: 500).get("/v1/status")
      return status["cluster"]?.string == genesis.cluster.digest.hexadecimal
    } catch {
      // A closed node shows no status, but its certificate is from this cluster's own CA.
      return error is APIRefusal && url.hasPrefix("https://") && credentials.authorityFile != nil
    }
  }
}
