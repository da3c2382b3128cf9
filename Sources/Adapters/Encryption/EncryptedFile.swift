package import Platform

/// A file of independently encrypted and authenticated blocks (units), usable from any thread.
package final class EncryptedFile: Sendable {
  /// The outcome of reading a unit.
  package enum Unit: Equatable, Sendable {
    /// The unit is authentic, and has this many bytes of plaintext.
    case content(Int)
    /// The unit is past the end of the file.
    case absent
    /// The unit is all zeros.
    case hole
    /// The unit is torn or modified.
    case corrupt
    /// The unit names a retired or unknown key, which a crash cannot explain.
    case keyMissing
  }

  /// The maximum number of units per system call: enough for the largest journal frame.
  package static let batchUnits = 261

  /// The underlying file. Any change to it belongs in `exclusively`.
  package let file: DiskFile
  /// The positions of the units.
  package let layout: UnitLayout
  private let keyring: Keyring
  private let lock: FileLock
  private let coder: Lock<UnitCoder>
  /// The ciphertext I/O buffer, guarded by `coder`.
  private let buffer: AlignedBuffer

  package init(_ file: DiskFile, _ keyring: Keyring) throws(IOError) {
    let coder = UnitCoder(path: file.path, keyring)
    (self.file, self.keyring, layout) = (file, keyring, coder.layout)
    lock = keyring.locks.object(for: try file.status()) { FileLock() }
    buffer = AlignedBuffer(byteCount: EncryptedFile.batchUnits * layout.unitBytes)
    self.coder = Lock(coder)
  }

  /// Wraps a file; `nil` if it is not in an encrypted directory.
  package convenience init?(ifCovered file: DiskFile) throws(IOError) {
    guard let keyring = try Keyring.covering(file.path) else { return nil }
    try self.init(file, keyring)
  }

  /// Decrypts a unit into `layout.contentBytes` of memory.
  package func read(unit: Int, into plaintext: UnsafeMutableRawPointer) throws(IOError) -> Unit {
    try coder.withLock { (coder) throws(IOError) in
      let count = try file.read(
        at: layout.offset(of: unit), upTo: layout.unitBytes, into: buffer.start)
      guard count > 0 else { return .absent }
      let bytes = UnsafeRawBufferPointer(start: buffer.start, count: count)
      if coder.decrypt(bytes, unit: unit, into: plaintext) {
        return .content(count - Cipher.trailerBytes)
      }
      if bytes.allSatisfy({ $0 == 0 }) { return .hole }
      return try recover(unit, Array(bytes), &coder, into: plaintext)
    }
  }

  /// Encrypts and writes consecutive units. Each takes up `stride` bytes of `plaintext`, of which
  /// those beyond `layout.contentBytes` are not stored.
  package func write(_ plaintext: UnsafeRawBufferPointer, stride: Int, at first: Int)
    throws(IOError)
  {
    try coder.withLock { (coder) throws(IOError) in
      try exclusively { () throws(IOError) in
        let cipher = coder.currentCipher()
        var (rest, unit) = (plaintext[...], first)
        while !rest.isEmpty {
          let offset = layout.offset(of: unit)
          var filled = 0
          while !rest.isEmpty, filled < buffer.byteCount {
            let content = UnsafeRawBufferPointer(rebasing: rest.prefix(layout.contentBytes))
            cipher.encrypt(
              content, associated: coder.associatedData(of: unit), into: buffer.start + filled)
            filled += content.count + Cipher.trailerBytes
            (rest, unit) = (rest.dropFirst(stride), unit + 1)
          }
          try file.write(buffer, count: filled, at: offset)
        }
      }
    }
  }

  /// Encrypts and writes consecutive units from an array.
  package func write(_ plaintext: [UInt8], stride: Int, at first: Int) throws(IOError) {
    try plaintext.span.bytes.withUnsafeBytes { (bytes) throws(IOError) in
      try write(bytes, stride: stride, at: first)
    }
  }

  /// Runs `body` while no other thread changes the file (K2).
  package func exclusively<Value: Sendable>(_ body: () throws(IOError) -> Value) throws(IOError)
    -> Value
  {
    try lock.mutex.withLock { (_) throws(IOError) in try body() }
  }

  /// Reads a unit that may be half rewritten, right now or by a rotation that crashed. Either the
  /// rekey journal still has it, or the rewrite is complete and the bytes have changed.
  private func recover(
    _ unit: Int, _ initialBytes: [UInt8], _ coder: inout UnitCoder,
    into plaintext: UnsafeMutableRawPointer
  ) throws(IOError) -> Unit {
    let offset = layout.offset(of: unit)
    var bytes = initialBytes
    for _ in 0..<8 {
      let completed = try RekeyJournal(in: keyring)?.completion(of: bytes, at: offset)
      let reread = try exclusively { () throws(IOError) in
        try file.read(at: offset, upTo: layout.unitBytes)
      }
      let next = reread == bytes ? completed ?? reread : reread
      if next == bytes { break }
      bytes = next
      if bytes.withUnsafeBytes({ coder.decrypt($0, unit: unit, into: plaintext) }) {
        return .content(bytes.count - Cipher.trailerBytes)
      }
    }
    let number = bytes.count == layout.unitBytes ? bytes.withUnsafeBytes(Cipher.number) : 0
    // Arbitrary bytes, which a power loss can leave, name a key that cannot have existed.
    let isPlausible = number != 0 && Int(number) < Int(keyring.keys.number) + 64
    return isPlausible && coder.cipher(number) == nil ? .keyMissing : .corrupt
  }
}

extension DiskFile {
  /// `rewrite` for a file that a key rotation may be changing.
  package func rewriteExclusively(_ range: Range<Int> = 0..<Int.max) throws(IOError) {
    guard let encrypted = try EncryptedFile(ifCovered: self) else { return try rewrite(range) }
    try encrypted.exclusively { () throws(IOError) in try rewrite(range) }
  }
}
