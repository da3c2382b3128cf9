import Foundation

/// The text files of the repository, read once for all checks.
struct SourceTree {
  let files: [SourceFile]
  /// The SDKs, the web UI and the scenarios: sources in other languages, to which few rules apply.
  let scripts: [SourceFile]
  /// The paths of all files and folders, relative to the root.
  let paths: Set<String>
  /// The entries of the root directory.
  let topLevel: [String]

  /// The repository that this file belongs to.
  static let shared = SourceTree(root: root)

  private static let root = URL(filePath: #filePath)
    .deletingLastPathComponent().deletingLastPathComponent()
    .deletingLastPathComponent().deletingLastPathComponent()

  private static let skippedFolders: Set<String> = [".build", ".git", ".swiftpm"]
  private static let textExtensions: Set<String> = [
    "swift", "c", "h", "modulemap", "md", "sh", "json", "toml", "yml", "yaml",
  ]
  private static let scriptExtensions: Set<String> = ["js", "ts", "py", "html", "txt"]
  private static let textFolders = [".ci/", ".githooks/", "configs/"]

  /// Creates an in-memory tree for testing rules.
  init(_ files: [SourceFile]) {
    self.files = files
    scripts = []
    var paths: Set<String> = []
    for file in files {
      var parts = file.path.split(separator: "/")
      while !parts.isEmpty {
        paths.insert(parts.joined(separator: "/"))
        parts.removeLast()
      }
    }
    self.paths = paths
    topLevel = Set(files.compactMap { $0.path.split(separator: "/").first.map(String.init) })
      .sorted()
  }

  private init(root: URL) {
    var (files, paths): ([SourceFile], Set<String>) = ([], [])
    var scripts: [SourceFile] = []
    let manager = FileManager.default
    let walk = manager.enumerator(atPath: root.path)
    while let path = walk?.nextObject() as? String {
      if Self.skippedFolders.contains(path) {
        walk?.skipDescendants()
        continue
      }
      paths.insert(path)
      guard Self.isText(path) || Self.isScript(path),
        let data = manager.contents(atPath: root.path + "/" + path)
      else { continue }
      let file = SourceFile(path: path, text: String(decoding: data, as: UTF8.self))
      if Self.isText(path) { files.append(file) } else { scripts.append(file) }
    }
    self.scripts = scripts.sorted { $0.path < $1.path }
    self.files = files.sorted { $0.path < $1.path }
    self.paths = paths
    topLevel = paths.filter { !$0.contains("/") }.sorted()
  }

  private static func isText(_ path: String) -> Bool {
    textExtensions.contains((path as NSString).pathExtension)
      || textFolders.contains { path.hasPrefix($0) }
  }

  private static func isScript(_ path: String) -> Bool {
    ["Sources/", "Simulations/"].contains(where: path.hasPrefix)
      && scriptExtensions.contains((path as NSString).pathExtension)
  }

  func file(_ path: String) -> SourceFile? { files.first { $0.path == path } }

  var swiftFiles: [SourceFile] { files.filter(\.isSwift) }
}
