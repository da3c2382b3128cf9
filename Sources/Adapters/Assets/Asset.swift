internal import CWebUI

/// A static file of the web UI, embedded at build time.
package struct Asset: Sendable {
  /// Its name, such as `app.js`.
  package let name: String
  /// What it holds.
  package let bytes: [UInt8]
  /// A short text that changes with the content.
  package let tag: String

  /// Every file, by name.
  package static let all: [String: Asset] = {
    var all: [String: Asset] = [:]
    for place in 0..<cwebui_file_count() {
      let asset = Asset(cwebui_file_at(place))
      all[asset.name] = asset
    }
    return all
  }()

  private init(_ file: cwebui_file) {
    name = String(cString: file.name)
    bytes = Array(UnsafeBufferPointer(start: file.bytes, count: file.count))
    // FNV-1a: it tells versions apart, which nobody wants to forge.
    var hash: UInt64 = 0xcbf2_9ce4_8422_2325
    for byte in bytes { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01b3 }
    tag = String(hash, radix: 16)
  }

  /// The media type, by the ending of the name.
  package var mediaType: String {
    switch name.split(separator: ".").last {
    case "html": "text/html; charset=utf-8"
    case "css": "text/css; charset=utf-8"
    case "js": "text/javascript; charset=utf-8"
    default: "application/octet-stream"
    }
  }
}
