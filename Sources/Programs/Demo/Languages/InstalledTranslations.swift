internal import Platform
internal import Configuration

/// The translations of Debian's essential programs that this host has.
enum InstalledTranslations {
  /// Where they are.
  static let directory = "/usr/share/locale"
  /// Whose they are; each is a package of its own.
  static let programs = ["bash", "coreutils", "diffutils", "findutils", "grep", "tar"]
  /// Bytes of the largest catalog that is read.
  private static let bytesMax = 16 << 20

  /// Reads all of them; `missing` are the languages without any.
  static func read() -> (fragments: LanguageFragments, missing: [Language]) {
    var original: [String] = []
    var translations: [(language: String, messages: [String])] = []
    for language in Language.all where language != .english {
      let messages = programs.flatMap { read($0, in: language) }
      // Every catalog has the originals: one language's are all there is.
      if original.isEmpty { original = messages.map(\.original) }
      translations.append((language.code, messages.map(\.translation)))
    }
    let fragments = LanguageFragments(
      original: (Language.english.code, original), translations: translations)
    let found = Set(fragments.pools.compactMap { $0.first?.language })
    return (fragments, Language.all.filter { $0 != .english && !found.contains($0.code) })
  }

  private static func read(
    _ program: String, in language: Language
  ) -> [MessageCatalog.Message] {
    let path = "\(directory)/\(language.locale)/LC_MESSAGES/\(program).mo"
    // Some are missing, and some are in other character sets: there are enough others.
    return (try? MessageCatalog(try Files.read(path, limit: bytesMax)).messages) ?? []
  }
}
