internal import Glibc
internal import ModelDisk
internal import Platform

/// The model disk as a process sees it: with its working directory, its machine's free space, and
/// the parts of `/proc` that programs read.
struct VirtualFileSystem: FileSystem {
  let kernel: VirtualKernel

  private var disk: any FileSystem { kernel.disk.fileSystem }

  func open(_ path: String, flags: Int32, mode: UInt32) throws(Errno) -> any OpenFile {
    if path == "/proc/meminfo" { return PseudoFile("MemAvailable: \(8 << 20) kB\n") }
    switch procEntry(path) {
    case (let process, "stat")?:
      // One thread, and the start time 1: PIDs are never reused.
      return PseudoFile("\(process.id) (swarmoracle) S" + String(repeating: " 1", count: 20))
    case (let process, "cmdline")?: return PseudoFile(process.command.joined(separator: "\0"))
    default: return MachineFile(try disk.open(resolve(path), flags: flags, mode: mode), kernel)
    }
  }

  func status(of path: String, followsLinks: Bool) throws(Errno) -> FileStatus {
    try disk.status(of: resolve(path), followsLinks: followsLinks)
  }

  func names(in directory: String) throws(Errno) -> [String] {
    guard directory == "/proc" else { return try disk.names(in: resolve(directory)) }
    return kernel.processes.filter { $0.status == nil }.map { "\($0.id)" }
  }

  func apply(_ change: NameChange, to path: String) throws(Errno) {
    switch change {
    case .rename(let target): try disk.apply(.rename(to: resolve(target)), to: resolve(path))
    case .link(let target): try disk.apply(.link(to: resolve(target)), to: resolve(path))
    case .makeDirectory, .removeDirectory: try disk.apply(change, to: resolve(path))
    case .unlink:
      let byteCount = try status(of: path, followsLinks: false).byteCount
      try disk.apply(change, to: resolve(path))
      kernel.process.machine.freeBytes? += byteCount
    }
  }

  func checkWritable(_ path: String) throws(Errno) { try disk.checkWritable(resolve(path)) }

  func space(at path: String) -> DiskSpace {
    DiskSpace(bytes: UInt64(kernel.process.machine.freeBytes ?? 1 << 40), isOutOfInodes: false)
  }

  private func resolve(_ path: String) -> String {
    if let (process, rest) = procEntry(path), rest.hasPrefix("cwd") {
      return process.directory + rest.dropFirst(3)
    }
    return Files.resolve(path, in: kernel.process.directory)
  }

  private func procEntry(_ path: String) -> (VirtualProcess, Substring)? {
    guard path.hasPrefix("/proc/") else { return nil }
    let parts = path.split(separator: "/", maxSplits: 2)
    guard parts.count == 3,
      let process = Int32(parts[1]).flatMap(kernel.process(_:)), process.status == nil
    else { return nil }
    return (process, parts[2])
  }
}

/// An open file that counts against its machine's free space, and whose locks end with its process.
private final class MachineFile: OpenFile {
  private let file: any OpenFile
  private let kernel: VirtualKernel
  private let process: VirtualProcess

  init(_ file: any OpenFile, _ kernel: VirtualKernel) {
    self.file = file
    self.kernel = kernel
    process = kernel.process
  }

  deinit { process.lockedFiles.removeAll { $0 === file } }

  var stablePath: String { file.stablePath }

  func status() throws(Errno) -> FileStatus { try file.status() }
  func sync() throws(Errno) { try file.sync() }

  func read(into bytes: UnsafeMutableRawBufferPointer, at offset: Int?) throws(Errno) -> Int {
    try file.read(into: bytes, at: offset)
  }

  func write(_ bytes: UnsafeRawBufferPointer, at offset: Int?) throws(Errno) -> Int {
    try allocate { max($0, (offset ?? $0) + bytes.count) }
    kernel.scheduler.audit.add(bytes)
    return try file.write(bytes, at: offset)
  }

  func truncate(to byteCount: Int) throws(Errno) {
    try allocate { _ in byteCount }
    try file.truncate(to: byteCount)
  }

  func reserve(_ byteCount: Int) throws(Errno) {
    try allocate { max($0, byteCount) }
    try file.reserve(byteCount)
  }

  func lock(byte: Int?, _ kind: DiskFile.ByteLock, waiting: Bool) throws(Errno) -> Bool {
    if !process.lockedFiles.contains(where: { $0 === file }) { process.lockedFiles.append(file) }
    return try file.lock(byte: byte, kind, waiting: waiting)
  }

  private func allocate(_ newSize: (_ oldSize: Int) -> Int) throws(Errno) {
    guard let free = process.machine.freeBytes else { return }
    let size = try file.status().byteCount
    let growth = DiskBlock.roundUp(newSize(size)) - DiskBlock.roundUp(size)
    guard growth <= free else { throw Errno(ENOSPC) }
    process.machine.freeBytes = free - growth
  }
}
