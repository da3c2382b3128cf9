internal import CWebUI

/// A static file of the web UI, embedded at build time.
package struct Asset: Sendable {
  /// The file name, such as `app.js`.
  package let name: String
  package let bytes: [UInt8]
  /// A short hash of the content.
  package let tag: String

  /// Every file, by name.
  package static let all: [String: Asset] = {
    var all: [String: Asset] = [:]
    for index in 0..<cwebui_file_count() {
      let asset = Asset(cwebui_file_at(index))
      all[asset.name] = asset
    }
    return all
  }()

  private init(_ file: cwebui_file) {
    name = String(cString: file.name)
    bytes = Array(UnsafeBufferPointer(start: file.bytes, count: file.count))
    // FNV-1a suffices: it only distinguishes versions, and need not resist forgery.
    var hash: UInt64 = 0xcbf2_9ce4_8422_2325
    for byte in bytes { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
    tag = String(hash, radix: 16)
  }

  /// The media type, from the file extension.
  package var mediaType: String {
    switch name.split(separator: ".").last {
    case "html": "text/html; charset=utf-8"
    case "css": "text/css; charset=utf-8"
    case "js": "text/javascript; charset=utf-8"
    default: "application/octet-stream"
    }
  }
}
