import Foundation

/// The rule that only the folders `Earlier` and the module `Migrations` know of old versions.
///
/// Other code says `ProtocolVersion.floor` or uses a predicate, so no protocol version up to the
/// floor appears there as a number, and no release before the floor's. The rule reads text and not
/// tokens, so that it also covers comments, messages and the languages of the SDKs.
struct VersionRules {
  static let declarationPath = "Sources/Foundations/Records/ProtocolVersion.swift"

  /// The space between two words, which may span the lines of a comment.
  private static let gap = #"(?:[ \t]+|[ \t]*\\?\n[\s/*#]*)"#
  /// A whole number that is not part of a name, a fraction or a range.
  private static let number = #"(?<![\w.$])(\d+)(?!\w|[.,]\d|\.\.)"#
  private static let comparison = #"(?:[<>]=?|[=!]==?)"#
  private static let names = [#"\w*[pP]rotocol_?[vV]ersion(?:\.current)?"#, "commandVersion"]

  /// The lowest protocol version under which a node serves.
  let floor: Int
  /// The first release that supports `floor`.
  let floorRelease: [Int]
  /// Matches the uses of version numbers that `Earlier` declares.
  private let constants: [String]

  /// Reads the floor from the declaration of `ProtocolVersion`; `nil` if it is not understood.
  init?(_ tree: SourceTree) {
    guard let text = tree.file(Self.declarationPath)?.text,
      let latest = text.groups(#"let latest: UInt16 = (\d+)"#).first.flatMap({ Int($0[1]) }),
      let distance = text.groups(#"let floor: UInt16 = latest - (\d+)"#).first.flatMap({
        Int($0[1])
      }),
      let release = text.groups(#"let floorRelease = "([\d.]+)""#).first?[1]
    else { return nil }
    floor = latest - distance
    floorRelease = Self.components(of: release)
    constants = tree.swiftFiles.filter { $0.path.contains("/Earlier/") }.flatMap(Self.constants)
  }

  /// Rejects each line that names an earlier protocol version or release.
  func earlierVersions(_ file: SourceFile) -> [Finding] {
    guard file.isIn("Sources", "Simulations"), !file.isC, !file.isIn("Sources/Shims"),
      !file.path.contains("/Earlier/"), !file.path.contains("/Migrations/")
    else { return [] }
    let text = file.text
    let versions = versionPatterns(in: text).flatMap(text.matches)
      .filter { Int($0.groups[1]).map { 1 <= $0 && $0 <= floor } ?? false }
    let releases = text.matches(Self.releasePattern).filter { isEarlier(release: $0.groups) }
    let uses = constants.isEmpty ? [] : text.matches(constants.joined(separator: "|"))
    let byLine = Dictionary(grouping: versions + releases + uses) { text.line(at: $0.offset) }
    return byLine.sorted { $0.key < $1.key }.map { line, matches in
      Finding(
        file, line,
        "`\(matches[0].groups[0])`: use `ProtocolVersion.floor`, or move it to a folder `Earlier`")
    }
  }

  /// Returns patterns whose first group is a protocol version. Other names than `names` are one
  /// only in a file that gives them the type `UInt16`; a constant `version` is that of a format.
  private func versionPatterns(in text: String) -> [String] {
    let (gap, number, comparison) = (Self.gap, Self.number, Self.comparison)
    var typed = Set(text.groups(#"\b(\w*[vV]ersion): UInt16\b"#).map { $0[1] })
    if text.contains("static let version: UInt16") { typed.remove("version") }
    let name = #"\b(?:"# + (Self.names + typed.sorted()).joined(separator: "|") + #")\b"#
    return [
      #"(?i)\bprotocol\#(gap)versions?\#(gap)\#(number)"#,
      #"(?i)\b(?:from|since|before|until|under|below)\#(gap)version\#(gap)\#(number)"#,
      #"\#(name)["'\])]*\s*(?:\#(comparison)|: UInt16 =|\?\?|[:=])\s*\#(number)"#,
      #"\#(number) \#(comparison) [\w.?]*\#(name)"#,
      #"(?:\b(?:under|consentTo): |\.rules, value: |\bisActive\(|\brequireVersion\()\#(number)"#,
    ]
  }

  private static let releasePattern =
    #"(?i)\b(releases?|versions?|swarmoracle|nodes? of|since|until|before)\#(gap)"#
    + #"(0\.\d+)(?:\.\d+)?(?!\d| ?(?:%|m?s\b|seconds))"#

  /// Whether a match of `releasePattern` means a release that cannot serve.
  private func isEarlier(release groups: [String]) -> Bool {
    let release = Self.components(of: groups[2])
    let isUpperBound = groups[1].lowercased() == "before"
    return release.lexicographicallyPrecedes(floorRelease)
      || isUpperBound && release == floorRelease
  }

  private static func components(of release: String) -> [Int] {
    release.split(separator: ".").compactMap { Int($0) }
  }

  /// Returns a pattern for the uses of each version number that a file declares.
  private static func constants(in file: SourceFile) -> [String] {
    var type = ""
    var patterns: [String] = []
    let declaration = #"\b(?:extension|enum|struct|class) ([\w.]+).*\{|\blet (\w+): UInt16 = \d"#
    for groups in file.text.groups(declaration) {
      if groups[2].isEmpty {
        type = groups[1]
      } else {
        // A common name, such as `initial`, is recognized only with its type.
        let isCommon = !groups[2].hasSuffix("Version") || groups[2] == "protocolVersion"
        patterns.append(isCommon ? #"\b\#(type)\.\#(groups[2])\b"# : #"\b\#(groups[2])\b"#)
      }
    }
    return patterns
  }
}

extension String {
  /// Returns the UTF-16 offset and the groups of each match. A group that is absent is empty.
  fileprivate func matches(_ pattern: String) -> [(offset: Int, groups: [String])] {
    guard let expression = try? NSRegularExpression(pattern: pattern) else {
      preconditionFailure("the pattern \(pattern) is invalid")
    }
    let text = NSString(string: self)
    return expression.matches(in: self, range: NSRange(location: 0, length: text.length)).map {
      match in
      let ranges = (0..<match.numberOfRanges).map(match.range(at:))
      return (
        match.range.location,
        ranges.map { $0.location == NSNotFound ? "" : text.substring(with: $0) }
      )
    }
  }

  fileprivate func groups(_ pattern: String) -> [[String]] { matches(pattern).map(\.groups) }

  fileprivate func line(at offset: Int) -> Int {
    utf16.prefix(offset).count { $0 == UInt16(Ascii.newline) } + 1
  }
}
