package import Platform
internal import Encryption

/// A file of frames and header blocks, which `BlockWriter` writes.
///
/// In an encrypted directory each block is encrypted separately. Its trailer takes the block's last
/// bytes, which header blocks do not use and frames skip (`FrameSpacing`).
package struct JournalFile: Sendable {
  let file: DiskFile
  let encryptedFile: EncryptedFile?

  /// Opens a file for writing, and creates it if it is missing.
  package init(_ name: String, in directory: Directory, _ mode: DiskFile.Mode) throws(IOError) {
    file = try directory.open(name, mode)
    encryptedFile = try EncryptedFile(ifCovered: file)
  }

  /// The name in its directory.
  package var name: String { file.name }

  /// Allocates the first `byteCount` bytes.
  package func reserve(_ byteCount: Int) throws(IOError) { try file.reserve(byteCount) }

  /// Makes the written blocks durable.
  package func sync() throws(IOError) { try file.sync() }

  /// Rewrites a range to make it durable: recovery may have read it from the page cache only.
  package func rewrite(_ range: Range<Int>) throws(IOError) {
    try DiskFile(updating: file.path).rewriteExclusively(range)
  }

  /// Reads a whole file. A block that fails authentication reads as bytes that fail every checksum.
  package static func read(_ name: String, in directory: Directory) throws(IOError) -> [UInt8] {
    let path = "\(directory.path)/\(name)"
    guard let keyring = try Keyring.covering(path) else { return try directory.read(name) }
    let file = try EncryptedFile(DiskFile(reading: path), keyring)
    let size = try file.file.byteCount()
    var bytes: [UInt8] = []
    bytes.reserveCapacity(size)
    var block = [UInt8](repeating: 0, count: DiskBlock.byteCount)
    while bytes.count < size {
      let count = min(block.count, size - bytes.count)
      switch try file.read(unit: bytes.count / block.count, into: &block) {
      case .content(file.layout.contentBytes): bytes += block
      case .hole, .absent: bytes += Array(repeating: 0, count: count)
      case .content, .corrupt, .keyMissing: bytes += Array(repeating: 0xff, count: count)
      }
    }
    return bytes
  }

  /// Atomically encrypts a closed file in an encrypted directory, unless it is already encrypted.
  /// Its frames follow `headerBlocks` blocks, and keep their checksums. `copy` is as for
  /// `StoredFile.encrypt`.
  package static func encrypt(_ path: String, headerBlocks: Int, through copy: String)
    throws(IOError)
  {
    try StoredFile.convert(path, through: copy) { (source, target) throws(IOError) in
      let bytes = try source.read(at: 0, upTo: source.byteCount())
      var (offset, unit) = (0, 0)
      while offset < bytes.count {
        let length = unit < headerBlocks ? nil : FrameSpacing.usedBytes(in: bytes, at: offset)
        var size = DiskBlock.roundUp(length ?? 1)
        var blocks = Array(bytes[offset...].prefix(size))
        blocks += repeatElement(0, count: size - blocks.count)
        if let length { blocks = FrameSpacing.spread(blocks, usedBytes: length) }
        if length != nil, FrameSpacing.protectedBytes(in: bytes, at: offset) != nil {
          blocks += Parity.of(blocks, blocks.indices)
          size += DiskBlock.byteCount
        }
        if BlockWriter.isZero(blocks[...]) {
          try target.file.write(blocks, at: unit * DiskBlock.byteCount)
        } else {
          try target.write(blocks, stride: DiskBlock.byteCount, at: unit)
        }
        (offset, unit) = (offset + size, unit + blocks.count / DiskBlock.byteCount)
      }
    }
  }
}

/// The layout of a frame in encrypted blocks. The frame skips the block trailers, and sets the top
/// bit of its length to show that. Its checksum covers neither the trailers nor that bit.
enum FrameSpacing {
  private static let lengthOffset = 40
  private static let flag: UInt8 = 0x80
  private static var stride: Int { UnitLayout.blocks.contentBytes }

  static func byteCount(usedBytes: Int) -> Int {
    (usedBytes + stride - 1) / stride * DiskBlock.byteCount
  }

  /// Returns the length field of the frame at an offset; `nil` if it is invalid.
  static func usedBytes(in file: [UInt8], at offset: Int) -> Int? {
    guard offset + FrameLimits.headerBytes <= file.count else { return nil }
    let length =
      file[(offset + lengthOffset)...].prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) }
      & Int(Parity.flag - 1)
    return length > FrameLimits.headerBytes && length <= FrameLimits.bytesMax ? length : nil
  }

  /// Returns the stored size of the frame at an offset, excluding its parity; `nil` without parity.
  static func protectedBytes(in file: [UInt8], at offset: Int) -> Int? {
    guard let length = usedBytes(in: file, at: offset) else { return nil }
    let flags = file[offset + lengthOffset + 3]
    guard UInt32(flags) << 24 & Parity.flag != 0 else { return nil }
    return flags & flag == 0 ? DiskBlock.roundUp(length) : byteCount(usedBytes: length)
  }

  static func spread(_ frame: [UInt8], usedBytes: Int) -> [UInt8] {
    var blocks: [UInt8] = []
    blocks.reserveCapacity(byteCount(usedBytes: usedBytes))
    for start in Swift.stride(from: 0, to: usedBytes, by: stride) {
      blocks += frame[start..<min(start + stride, usedBytes)]
      blocks += repeatElement(0, count: DiskBlock.roundUp(blocks.count) - blocks.count)
    }
    blocks[lengthOffset + 3] |= flag
    return blocks
  }

  /// Undoes `spread`; `nil` if no complete spread frame is at the offset.
  static func gather(_ file: [UInt8], at offset: Int) -> (frame: [UInt8], byteCount: Int)? {
    guard let length = usedBytes(in: file, at: offset), file[offset + lengthOffset + 3] & flag != 0
    else { return nil }
    let end = offset + byteCount(usedBytes: length)
    guard end <= file.count else { return nil }
    var frame: [UInt8] = []
    for start in Swift.stride(from: offset, to: end, by: DiskBlock.byteCount) {
      // A block that failed authentication has a nonzero trailer.
      guard file[start + stride] == 0 else { return nil }
      frame += file[start...].prefix(min(stride, length - frame.count))
    }
    frame += repeatElement(0, count: DiskBlock.roundUp(length) - length)
    frame[lengthOffset + 3] &= ~flag
    return (frame, end - offset)
  }
}
