internal import Configuration
internal import Platform

/// The local cluster in `./swarm`, which commands such as `cluster kill` always address.
///
/// Other commands must not go elsewhere unnoticed, or an experiment would write to production.
package struct DefaultCluster {
  private static let path = "./\(LocalCluster.defaultDirectory)"

  private let cluster: LocalCluster

  /// Opens the cluster; `nil` if the working directory has none.
  package init?() throws {
    guard LocalCluster.exists(in: LocalCluster.defaultDirectory) else { return nil }
    cluster = try LocalCluster(opening: LocalCluster.defaultDirectory, launcher: .thisProgram())
  }

  package var isRunning: Bool { !cluster.running.isEmpty }

  /// Whether a context names this cluster.
  func isNamed(by context: SavedContext) -> Bool {
    if let directory = context.directory {
      let directories = [cluster.directory] + cluster.file.nodes.map(\.dir)
      return directories.contains { Files.areSame($0, directory) }
    }
    let ports = cluster.endpoints.compactMap { Self.address(of: $0)?.port }
    return context.nodes.compactMap(Self.address).contains {
      $0.isLoopback && ports.contains($0.port)
    }
  }

  /// Throws if the cluster is running, and `$SWARMORACLE_API` names another host.
  func checkEnvironment(urls: [String]) throws {
    let ownURLs = cluster.endpoints.map(APIClient.address)
    let remoteURL = urls.map(APIClient.address).first {
      !ownURLs.contains($0) && !(Self.address(of: $0)?.isLoopback ?? false)
    }
    guard let remoteURL, isRunning else { return }
    throw conflict(with: "SWARMORACLE_API names \(remoteURL)", option: "--api")
  }

  /// Returns the error for a command that could mean this cluster or another one.
  func conflict(with other: String, option: String) -> UsageError {
    let state = isRunning ? "is running" : "holds a stopped cluster"
    return UsageError(
      "\(Self.path) \(state), but \(other): pass --dir \(LocalCluster.defaultDirectory) or "
        + "\(option), or run the command in another directory")
  }

  private static func address(of url: String) -> AdvertisedAddress? {
    let node = APIClient.split(APIClient.address(url)).node
    let authority = node.trimmingPrefix("http://").trimmingPrefix("https://")
    return AdvertisedAddress(String(authority), defaultPort: 80)
  }
}
