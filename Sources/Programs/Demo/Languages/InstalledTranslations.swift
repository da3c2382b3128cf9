internal import Platform
internal import Configuration

/// The translations of Debian's essential programs that are installed on this host.
enum InstalledTranslations {
  static let directory = "/usr/share/locale"
  /// The programs whose catalogs are read; each is a separate package.
  static let programs = ["bash", "coreutils", "diffutils", "findutils", "grep", "tar"]
  /// The maximum size of a catalog.
  private static let bytesMax = 16 << 20

  /// Reads all catalogs. `missing` lists the languages that have none.
  static func read() -> (fragments: LanguageFragments, missing: [Language]) {
    var original: [String] = []
    var translations: [(language: String, messages: [String])] = []
    for language in Language.all where language != .english {
      let messages = programs.flatMap { read($0, in: language) }
      // Every catalog contains the originals, so one language is enough.
      if original.isEmpty { original = messages.map(\.original) }
      translations.append((language.code, messages.map(\.translation)))
    }
    let fragments = LanguageFragments(
      original: (Language.english.code, original), translations: translations)
    let installedCodes = Set(fragments.pools.compactMap { $0.first?.language })
    return (fragments, Language.all.filter { $0 != .english && !installedCodes.contains($0.code) })
  }

  private static func read(
    _ program: String, in language: Language
  ) -> [MessageCatalog.Message] {
    let path = "\(directory)/\(language.locale)/LC_MESSAGES/\(program).mo"
    // Skip catalogs that are missing or use another character set: enough others remain.
    return (try? MessageCatalog(try Files.read(path, limit: bytesMax)).messages) ?? []
  }
}
