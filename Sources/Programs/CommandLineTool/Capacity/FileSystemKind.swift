internal import Platform
internal import Configuration
internal import Glibc

/// The type of the file system that holds a directory.
struct FileSystemKind: Sendable {
  /// Its name in `mount`; `nil` if unknown.
  let name: String?

  /// The reason that it is unsuitable for a node's data, if any.
  var warning: String? {
    switch name {
    case "tmpfs", "ramfs": "its data is lost when the host restarts: use a disk"
    case "overlay": "its data is deleted with the container: mount a volume"
    case "nfs", "nfs4", "cifs", "smb3", "9p", "fuse.sshfs":
      "the databases require file locks and shared memory: use a local disk"
    default: nil
    }
  }

  /// Looks up the file system of a path in the mount table.
  init(of path: String) {
    var status = stat()
    // Without /proc the type is unknown.
    let mounts = stat(path, &status) == 0 ? try? Files.read("/proc/self/mountinfo") : nil
    name = mounts.flatMap {
      FileSystemKind.name(of: UInt64(status.st_dev), in: String(decoding: $0, as: UTF8.self))
    }
  }

  /// Finds a device's file system type in the text of `/proc/PID/mountinfo` (proc(5)): the third
  /// field has the device numbers, and the first one after a lone dash has the type.
  static func name(of device: UInt64, in mounts: String) -> String? {
    let major = (device >> 8 & 0xFFF) | (device >> 32 & ~0xFFF)
    let minor = (device & 0xFF) | (device >> 12 & ~0xFF)
    for line in mounts.split(separator: "\n") {
      let fields = line.split(separator: " ")
      guard fields.count > 2, fields[2] == "\(major):\(minor)" else { continue }
      return fields.drop { $0 != "-" }.dropFirst().first.map(String.init)
    }
    return nil
  }
}
