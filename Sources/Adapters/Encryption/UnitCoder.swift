internal import Platform

/// The positions of the units (independently encrypted blocks) in a file. Only the last unit may be
/// shorter than the others.
package struct UnitLayout: Equatable, Sendable {
  /// One unit per disk block.
  package static let blocks = UnitLayout(start: 0, contentBytes: DiskBlock.byteCount - trailerBytes)
  /// One unit per frame of a SQLite write-ahead log, after a constant header.
  package static let log = UnitLayout(start: 32, contentBytes: 24 + DiskBlock.byteCount)
  /// The bytes that encryption adds to a unit.
  package static var trailerBytes: Int { Cipher.trailerBytes }

  /// The offset of the first unit.
  package let start: Int
  /// The plaintext bytes of a whole unit.
  package let contentBytes: Int

  /// The stored bytes of a whole unit.
  package var unitBytes: Int { contentBytes + Cipher.trailerBytes }

  /// The offset of a unit.
  package func offset(of unit: Int) -> Int { start + unit * unitBytes }

  /// Returns the plaintext size of a file of `fileBytes`.
  package func contentBytes(in fileBytes: Int) -> Int {
    let (fullUnits, remainder) = max(fileBytes - start, 0).quotientAndRemainder(
      dividingBy: unitBytes)
    return fullUnits * contentBytes + max(remainder - Cipher.trailerBytes, 0)
  }
}

/// The ciphers and associated data for the units of one file, for one thread at a time.
///
/// The associated data is the unit's index and the file's *role*: its name up to the first dot,
/// and `-wal` for a log. So units cannot be swapped, and a file survives `.new` and `.damaged-`.
struct UnitCoder {
  let layout: UnitLayout
  private let keyring: Keyring
  private var associated: [UInt8]
  private var ciphers: [Cipher] = []

  init(path: String, _ keyring: Keyring) {
    let name = Files.name(of: path)
    let isLog = name.hasSuffix("-wal")
    (layout, self.keyring) = (isLog ? .log : .blocks, keyring)
    associated =
      [UInt8](repeating: 0, count: 8) + (name.prefix { $0 != "." } + (isLog ? "-wal" : "")).utf8
  }

  /// The cipher for new units.
  mutating func currentCipher() -> Cipher {
    guard let cipher = cipher(keyring.keys.number) else {
      preconditionFailure("the current key is missing")
    }
    return cipher
  }

  mutating func cipher(_ number: UInt32) -> Cipher? {
    for cipher in ciphers where cipher.number == number { return cipher }
    guard let key = keyring.key(number) else { return nil }
    ciphers = [Cipher(key, number: number)] + ciphers.prefix(1)
    return ciphers[0]
  }

  mutating func associatedData(of unit: Int) -> [UInt8] {
    associated.withUnsafeMutableBytes {
      $0.storeBytes(of: UInt64(unit).littleEndian, as: UInt64.self)
    }
    return associated
  }

  mutating func decrypt(
    _ bytes: UnsafeRawBufferPointer, unit: Int, into plaintext: UnsafeMutableRawPointer
  ) -> Bool {
    cipher(Cipher.number(of: bytes))?.decrypt(
      bytes, associated: associatedData(of: unit), into: plaintext) ?? false
  }

  mutating func decrypt(_ bytes: ArraySlice<UInt8>, unit: Int) -> [UInt8]? {
    cipher(bytes.withUnsafeBytes(Cipher.number))?.decrypt(
      bytes, associated: associatedData(of: unit))
  }
}
