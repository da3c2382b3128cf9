package import Platform
internal import Primitives
internal import Synchronization

/// A disk in memory that keeps only what POSIX promises, mounted at a path of its own.
///
/// A power loss keeps each unsynced sector at random, and a name is durable only once its directory
/// is synced. A failed sync leaves the data readable, but never writes it, as in Linux.
package final class ModelDisk: Sendable {
  /// The outcome of a sync, or of a write with `O_DSYNC`.
  package enum SyncVerdict: Sendable {
    case perform, ignore, fail
  }

  /// The state of a disk at one moment, caches included.
  package struct Snapshot: Sendable {
    fileprivate let image: DiskImage

    /// Returns the disk that a power loss at that moment leaves.
    package func afterPowerLoss(keepingPercent percent: Int = 0, seed: UInt64 = 0) -> ModelDisk {
      var image = image
      var random = Xoshiro256(seed: seed)
      image.losePower { random.next(below: 100) < percent }
      return ModelDisk(image)
    }
  }

  private static let lastDevice = Atomic<UInt>(1 << 48)

  let files: ModelFileSystem
  private let volume: Volume?

  package convenience init() { self.init(DiskImage()) }

  /// Returns a disk that is not mounted, to be the root file system of a simulation.
  package static func unmounted() -> ModelDisk { ModelDisk(DiskImage(), isMounted: false) }

  private init(_ image: DiskImage, isMounted: Bool = true) {
    files = ModelFileSystem(
      image, device: Self.lastDevice.add(1, ordering: .relaxed).newValue, root: isMounted ? nil : ""
    )
    volume = isMounted ? Volume.mount(files, at: files.root) : nil
  }

  package var fileSystem: any FileSystem { files }

  /// The mount point.
  package var root: String { files.root }
  package var snapshot: Snapshot { Snapshot(image: files.image.withLock { $0 }) }

  /// Sets the hook that runs before each sync, on its thread. It may block, as a stalled disk does.
  package func onSync(_ decide: (@Sendable (_ path: String) -> SyncVerdict)?) {
    files.hook.withLock { $0.decide = decide }
  }
}
