internal import Platform
internal import Glibc

/// The online re-encryption of a directory under a new key, by encrypted block (unit).
///
/// ```
/// add a key ─► rewrite old units in place ─► sync everything ─► a scan finds none ─► retire
/// ```
///
/// It works below the stores and treats all files alike, write-ahead logs included, so it waits for
/// no checkpoint, snapshot or reader. Every writer of the directory must be in this process.
package struct KeyRotation {
  /// Thrown when `proceed` returns false. The rotation can be resumed.
  package struct Cancelled: Error { package init() {} }

  /// The number of units per step; the file's writer may block while they are read or written.
  private static let stepUnits = 128

  private let keyring: Keyring
  private let proceed: () -> Bool

  /// `proceed` is called between steps, and may pause.
  package init(_ keyring: Keyring, proceed: @escaping () -> Bool = { true }) {
    self.keyring = keyring
    self.proceed = proceed
  }

  /// Replaces the current key.
  package func run() throws {
    try begin()
    try finish()
  }

  /// Adds a key, with which everything is written from now on.
  package func begin() throws {
    try finish()
    try keyring.store(KeyFile(after: keyring.keys))
  }

  /// Completes the rotation that was begun, if any, and retires the previous key.
  package func finish() throws {
    guard keyring.keys.isRotating else { return }
    try completeLastStep()
    let journal = try keyring.directory.open(RekeyJournal.name, .cached)
    try keyring.directory.sync()
    while try pass(journal) > 0 {}
    try keyring.directory.remove(RekeyJournal.name)
    var keys = keyring.keys
    keys.previous = nil
    try keyring.store(keys)
  }

  /// Completes and syncs an interrupted step, before its journal is overwritten.
  private func completeLastStep() throws {
    guard let journal = try RekeyJournal(in: keyring) else { return }
    for file in try list().files {
      var coder = UnitCoder(path: file.file.path, keyring)
      for offset in stride(
        from: journal.range.lowerBound, to: journal.range.upperBound, by: file.layout.unitBytes)
      {
        try file.exclusively { () throws(IOError) in
          let bytes = try file.file.read(at: offset, upTo: file.layout.unitBytes)
          guard let completed = try journal.completion(of: bytes, at: offset),
            coder.decrypt(completed[...], unit: offset / file.layout.unitBytes) != nil
          else { return }
          try file.file.write(completed, at: offset)
        }
      }
      try file.file.sync()
    }
  }

  /// Rewrites every unit under the previous key, and returns the byte count.
  private func pass(_ journal: DiskFile) throws -> Int {
    var (files, directories) = try list()
    var total = 0
    while let file = files.popLast() {
      var coder = UnitCoder(path: file.file.path, keyring)
      let size = try file.exclusively { () throws(IOError) in try file.file.byteCount() }
      for firstUnit in stride(
        from: 0, through: size / file.layout.unitBytes, by: KeyRotation.stepUnits)
      {
        total += try step(file, from: firstUnit, &coder, journal)
        guard proceed() else { throw Cancelled() }
      }
      // K3: a crash would undo an unsynced overwrite or truncation.
      try file.file.sync()
    }
    // K3: a crash would also undo an unsynced removal.
    for directory in directories {
      try Directory(directory.stablePath, interception: keyring.interception).sync()
      extendLifetime(directory)
    }
    return total
  }

  private func step(
    _ file: EncryptedFile, from firstUnit: Int, _ coder: inout UnitCoder, _ journal: DiskFile
  ) throws(IOError) -> Int {
    let offset = file.layout.offset(of: firstUnit)
    let size = file.layout.unitBytes
    let cipher = coder.currentCipher()
    let old = try file.exclusively { () throws(IOError) in
      try file.file.read(at: offset, upTo: KeyRotation.stepUnits * size)
    }
    var new = old
    var changedRanges: [Range<Int>] = []
    for (unit, start) in zip(firstUnit..., stride(from: 0, to: old.count, by: size)) {
      let range = start..<min(start + size, old.count)
      guard old[range].withUnsafeBytes(Cipher.number) == cipher.number - 1 else { continue }
      if let plaintext = coder.decrypt(old[range], unit: unit) {
        new.replaceSubrange(
          range, with: cipher.encrypt(plaintext, associated: coder.associatedData(of: unit)))
      } else if file.layout == .log {
        // A torn frame ends its log, and must not turn into one whose key is missing.
        new.replaceSubrange(range.suffix(4), with: [0, 0, 0, 0])
      } else {
        // Corruption is left for the store to find and repair.
        continue
      }
      changedRanges.append(range)
    }
    guard !changedRanges.isEmpty else { return 0 }
    try RekeyJournal.write(old: old, new: new, at: offset, to: journal)
    try file.exclusively { () throws(IOError) in
      let current = try file.file.read(at: offset, upTo: old.count)
      // A unit that was written meanwhile has another trailer, and the new key.
      for range in changedRanges
      where range.upperBound <= current.count
        && current[range].suffix(Cipher.trailerBytes) == old[range].suffix(Cipher.trailerBytes)
      {
        try file.file.write(Array(new[range]), at: offset + range.lowerBound)
      }
    }
    try file.file.sync()
    return changedRanges.reduce(0) { $0 + $1.count }
  }

  private typealias Listing = (files: [EncryptedFile], directories: [DiskFile])

  /// Opens all files at one moment, so that none escapes by being renamed.
  private func list() throws -> Listing {
    while true {
      var listing = Listing([], [])
      if try Files.unlessRenaming({ try add("", to: &listing) }) != nil { return listing }
      guard proceed() else { throw Cancelled() }
    }
  }

  private func add(_ name: String, to listing: inout Listing) throws(IOError) {
    let path = "\(keyring.directory.path)/\(name)"
    do throws(IOError) {
      if try Files.status(of: path).isRegular {
        listing.files.append(try EncryptedFile(keyring.directory.openExisting(name), keyring))
      } else if Files.isDirectory(path), name.isEmpty || !Files.exists("\(path)/\(KeyFile.name)") {
        listing.directories.append(try DiskFile(reading: path))
        for entry in try Files.names(in: path)
        where ![KeyFile.name, RekeyJournal.name, "lost+found"].contains(entry) {
          try add(name.isEmpty ? entry : "\(name)/\(entry)", to: &listing)
        }
      }
    } catch  where error.code == ENOENT {
      // The file was removed concurrently, unless it is a dangling link, whose target may need the
      // key. A link throws `ENOLINK`, because `ENOENT` would make its parent look removed.
      if Files.isLink(path) { throw IOError("follow", path, code: ENOLINK) }
    }
  }
}
