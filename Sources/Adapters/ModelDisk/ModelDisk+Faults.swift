package import Platform
package import Primitives
internal import Synchronization

/// Faults of one directory tree, while the rest of the disk stays in use.
extension ModelDisk {
  /// Releases the locks of a file whose process was killed.
  package func abandon(_ file: any OpenFile) { (file as? ModelFile)?.close() }

  /// Drops what is not durable below a directory, except for a share of the sectors and names.
  package func losePower(below path: String, keepingPercent percent: Int, seed: UInt64) {
    // A missing directory has nothing to lose.
    guard let root = try? files.inode(at: path) else { return }
    var random = Xoshiro256(seed: seed)
    files.image.withLock { $0.losePower(below: root) { random.next(below: 100) < percent } }
  }

  /// Flips a bit of a nonzero byte in one of some files: in their last write if
  /// `isNewest`, unless that is a header block, or else anywhere. Returns the place.
  package func flipBit(in paths: [String], isNewest: Bool, _ random: inout Xoshiro256) -> (
    path: String, offset: Int
  )? {
    let image = files.image.withLock { $0 }
    var candidates = paths.compactMap { path in
      // A missing file is no candidate.
      (try? files.inode(at: path)).flatMap { inode in
        image.inodes[inode].lastWrite.map { (path: path, inode: inode, write: $0) }
      }
    }
    random.shuffle(&candidates)
    if isNewest {
      candidates.removeAll { $0.write.range.upperBound <= DiskBlock.byteCount }
      candidates.sort { $0.write.serial > $1.write.serial }
    }
    for (path, inode, write) in candidates {
      let content = image.inodes[inode].content.cached
      // Parity covers one bad block, so the next flip waits until the last one is overwritten.
      if isNewest, let flip = image.inodes[inode].flip, content[flip.offset] == flip.value {
        continue
      }
      let offsets = (isNewest ? write.range : 0..<content.count).filter { content[$0] != 0 }
      guard !offsets.isEmpty else { continue }
      let offset = offsets[random.next(below: offsets.count)]
      let bit = UInt8(1) << (random.next(below: 8) as Int)
      files.image.withLock {
        $0.inodes[inode].flip = (offset, content[offset] ^ bit)
        $0.inodes[inode].content.cached[offset] ^= bit
        $0.inodes[inode].content.durable[offset] ^= bit
      }
      return (path, offset)
    }
    return nil
  }
}
