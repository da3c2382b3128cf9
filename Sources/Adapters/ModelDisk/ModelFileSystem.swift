internal import Glibc
internal import Platform
internal import Synchronization

/// The namespace of a `ModelDisk`. It has no symbolic links, permissions or size limit.
final class ModelFileSystem: FileSystem {
  struct Hook {
    var decide: (@Sendable (String) -> ModelDisk.SyncVerdict)?
  }

  struct Lock {
    let holder: ObjectIdentifier
    let inode: Int
    let byte: Int?
    let isExclusive: Bool
  }

  let root: String
  let image: Mutex<DiskImage>
  let hook = Mutex(Hook())
  let locks = Monitor<[Lock]>([])
  private let device: UInt
  private let owner = (geteuid(), getegid())

  init(_ image: DiskImage, device: UInt, root: String?) {
    self.device = device
    self.root = root ?? "/model-disk-\(device)"
    self.image = Mutex(image)
  }

  func open(_ path: String, flags: Int32, mode: UInt32) throws(Errno) -> any OpenFile {
    let inode = try image.withLock { (image) throws(Errno) in
      let entry = try find(path, in: image)
      guard let inode = entry.inode else {
        guard flags & O_CREAT != 0 else { throw Errno(ENOENT) }
        return create(Inode(kind: .regular, mode: mode), at: entry, in: &image)
      }
      guard flags & O_EXCL == 0 else { throw Errno(EEXIST) }
      if flags & O_TRUNC != 0 { image.apply(.resize(0), to: inode) }
      return inode
    }
    return ModelFile(inode, path: path, flags: flags, of: self)
  }

  func status(of path: String, followsLinks: Bool) throws(Errno) -> FileStatus {
    status(of: try inode(at: path))
  }

  func status(of number: Int) -> FileStatus {
    let inode = image.withLock { $0.inodes[number] }
    var status = FileStatus(
      inode.kind, byteCount: inode.content.cached.count, mode: inode.mode, device: device,
      inode: UInt(number))
    status.owner = owner
    return status
  }

  func names(in directory: String) throws(Errno) -> [String] {
    let inode = try inode(at: directory)
    guard status(of: inode).kind == .directory else { throw Errno(ENOTDIR) }
    return image.withLock { Array($0.inodes[inode].entries.cached.keys) }
  }

  func apply(_ change: NameChange, to path: String) throws(Errno) {
    try image.withLock { (image) throws(Errno) in
      let entry = try find(path, in: image)
      guard let inode = entry.inode else {
        guard case .makeDirectory(let mode) = change else { throw Errno(ENOENT) }
        _ = create(Inode(kind: .directory, mode: mode), at: entry, in: &image)
        return
      }
      let removal: DiskImage.Entry = (entry.directory, entry.name, nil)
      switch change {
      case .makeDirectory: throw Errno(EEXIST)
      case .rename(let path):
        let target = try find(path, in: image)
        if let old = target.inode, !image.inodes[old].entries.cached.isEmpty {
          throw Errno(ENOTEMPTY)
        }
        image.set(removal, (target.directory, target.name, inode))
      case .link(let path):
        let target = try find(path, in: image)
        guard target.inode == nil else { throw Errno(EEXIST) }
        image.set((target.directory, target.name, inode))
      case .unlink:
        guard image.inodes[inode].kind == .regular else { throw Errno(EISDIR) }
        image.set(removal)
      case .removeDirectory:
        guard image.inodes[inode].entries.cached.isEmpty else { throw Errno(ENOTEMPTY) }
        image.set(removal)
      }
    }
  }

  func space(at path: String) -> DiskSpace { DiskSpace(bytes: 1 << 40, isOutOfInodes: false) }

  func checkWritable(_ path: String) {}

  func inode(at path: String) throws(Errno) -> Int {
    guard let inode = try find(path, in: image.withLock { $0 }).inode else { throw Errno(ENOENT) }
    return inode
  }

  private func create(_ inode: Inode, at entry: DiskImage.Entry, in image: inout DiskImage) -> Int {
    image.inodes.append(inode)
    image.set((entry.directory, entry.name, image.inodes.count - 1))
    return image.inodes.count - 1
  }

  /// Resolves a path whose last component may not exist. The name `#N` of a stable path is inode N.
  private func find(_ path: String, in image: DiskImage) throws(Errno) -> DiskImage.Entry {
    guard path.hasPrefix(root) else { throw Errno(EXDEV) }
    var components: [DiskImage.Entry] = []
    for name in path.utf8.dropFirst(root.utf8.count).split(separator: UInt8(ascii: "/")).map({
      String(Substring($0))
    }) where name != "." {
      guard let directory = components.isEmpty ? 0 : components.last?.inode else {
        throw Errno(ENOENT)
      }
      guard image.inodes[directory].kind == .directory else { throw Errno(ENOTDIR) }
      let inode =
        name.hasPrefix("#") ? Int(name.dropFirst()) : image.inodes[directory].entries.cached[name]
      if name == ".." {
        _ = components.popLast()
      } else {
        components.append((directory, name, inode))
      }
    }
    return components.last ?? (0, "", 0)
  }
}
