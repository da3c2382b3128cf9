package import Primitives

/// The configurable limits and intervals of gossip.
package struct GossipLimits: Hashable, Sendable {
  /// The interval between digests, which announce the lanes that advanced.
  package var digestInterval = TimeSpan.milliseconds(50)
  /// The interval between digests to the remaining peers while no lane advances.
  package var digestIdleInterval = TimeSpan.milliseconds(150)
  /// The number of peers that receive each digest.
  package var digestFanout = 3
  /// The interval at which one peer is sent the full frontier, which makes up for lost digests.
  package var fullDigestInterval = TimeSpan.seconds(1)
  /// The time that a lagging lane waits for a push before it is pulled.
  package var pullDelay = TimeSpan.milliseconds(40)
  /// The time after which a pull fails and another peer is tried.
  package var pullTimeout = TimeSpan.seconds(10)
  /// The initial backoff after a pull without progress; doubles up to `pullBackoffMax`.
  package var pullBackoffMin = TimeSpan.milliseconds(100)
  package var pullBackoffMax = TimeSpan.seconds(5)
  /// The maximum number of in-flight pulls per peer.
  package var pullsPerPeerMax = 4
  /// The maximum number of bundles per pull.
  package var pullBundlesMax: UInt64 = 1_024
  /// The maximum number of bytes per pull.
  package var pullBytesMax = 1 << 20
  /// The maximum number of bundles per lane that are received but cannot be applied yet.
  package var parkedPerLaneMax = 256
  /// Bytes of bundles parked in all lanes.
  package var parkedBytesMax = 16 << 20
  /// The buffer size for bundles of forked lanes until they chain to an agreed end. It is separate
  /// from `parkedBytesMax`, and exceeds the bundles that one block can need.
  package var agreedBytesMax = 64 << 20
  package var lanesMax = 512
  /// The maximum lead of a bundle's timestamp over the clock before the bundle is delayed.
  package var futureMillisecondsMax: UInt64 = 500
  /// The interval at which a delayed bundle's timestamp is checked again.
  package var clockCheckInterval = TimeSpan.seconds(1)
  /// Recent signed headers kept per lane: the other half of an equivocation proof.
  package var recentHeadersMax = 64

  package init() {}
}
