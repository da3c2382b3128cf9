internal import Platform
internal import Configuration
internal import Glibc

/// What holds the files of a directory.
struct FileSystemKind: Sendable {
  /// Its name in `mount`; `nil` when the system does not tell.
  let name: String?

  /// Why a node should not have its data there; `nil` where it may.
  var objection: String? {
    switch name {
    case "tmpfs", "ramfs": "its data is lost when the host restarts: use a disk"
    case "overlay": "its data is deleted with the container: mount a volume"
    case "nfs", "nfs4", "cifs", "smb3", "9p", "fuse.sshfs":
      "the databases require file locks and shared memory: use a local disk"
    default: nil
    }
  }

  /// Looks for the file system of a path among those that are mounted.
  init(of path: String) {
    var status = stat()
    // Without /proc nothing is known.
    let mounts = stat(path, &status) == 0 ? try? Files.read("/proc/self/mountinfo") : nil
    name = mounts.flatMap {
      FileSystemKind.name(of: UInt64(status.st_dev), in: String(decoding: $0, as: UTF8.self))
    }
  }

  /// Finds the type of a device in the form of `/proc/PID/mountinfo` (proc(5)): the third field has
  /// the device's numbers, the first one behind a lone dash the type.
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
