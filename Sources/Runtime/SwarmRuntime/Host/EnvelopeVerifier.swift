package import Operations
internal import Platform
internal import Primitives
package import Records
internal import Synchronization

/// The verifier of the agents' signatures in a signed swarm's bundles, shared by all threads.
///
/// A bundle can arrive several times and be reread from disk, and verifying it costs a signature
/// check per operation. So the verifier caches the Merkle roots of operations that were all
/// authentic. The key is the content and not the header, so a forged copy neither inherits the
/// result of the genuine bundle nor affects it.
package final class EnvelopeVerifier: Sendable {
  /// The capacity of the cache; when it is reached, the older half is evicted.
  package static let rootsMax = 4_096

  private struct AuthenticRoots {
    private var recent: Set<Digest> = []
    private var older: Set<Digest> = []

    func contains(_ root: Digest) -> Bool { recent.contains(root) || older.contains(root) }

    mutating func insert(_ root: Digest) {
      if recent.count >= EnvelopeVerifier.rootsMax / 2 {
        swap(&recent, &older)
        recent.removeAll(keepingCapacity: true)
      }
      recent.insert(root)
    }
  }

  let authority: SigningAuthority
  private let roots = Lock(AuthenticRoots())
  private let count = Atomic<UInt64>(0)

  package init(_ authority: SigningAuthority) { self.authority = authority }

  /// The number of envelopes that it has verified.
  package var verifiedCount: UInt64 { count.load(ordering: .relaxed) }

  /// Returns the bundle with its `authentication`. The caller checks the header's signature.
  package func authenticate(_ bundle: SignedBundle) -> SignedBundle {
    guard bundle.authentication == nil else { return bundle }
    let root = bundle.header.operationsRoot
    let isConsistent = bundle.isConsistent
    if isConsistent, roots.withLock({ $0.contains(root) }) {
      return authority.authenticate(bundle, trustingFrom: 0)
    }
    let authenticated = authority.authenticate(bundle)
    guard let result = authenticated.authentication, result.verifiedCount > 0 else {
      return authenticated
    }
    count.add(UInt64(result.verifiedCount), ordering: .relaxed)
    if isConsistent, result.rejectedCount == 0 { roots.withLock { $0.insert(root) } }
    return authenticated
  }
}
