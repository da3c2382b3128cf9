internal import Platform
internal import Configuration

/// A set of gettext catalogs on this host.
struct InstalledTranslations {
  static let directory = "/usr/share/locale"
  /// The programs whose catalogs are read; each is a separate package.
  static let programs = ["bash", "coreutils", "diffutils", "findutils", "grep", "tar"]
  /// The maximum size of a catalog.
  private static let bytesMax = 16 << 20

  /// The translations of Debian's essential programs.
  static let system = InstalledTranslations(
    root: directory, catalogs: programs.map { (folder: ".", domain: $0) })

  let root: String
  private let catalogs: [(folder: String, domain: String)]

  /// Finds Django's translations, which pip can install on a system that has none.
  static func django() -> InstalledTranslations? {
    let command = LanguageIdentifier.environmentPython + [LanguageScripts.packageDirectory]
    // The cause does not matter: the user is shown the packages to install.
    guard let root = try? LineProgram(command).reply(to: "django") else { return nil }
    let applications = ["conf", "contrib/admin", "contrib/admindocs", "contrib/auth"]
    return InstalledTranslations(
      root: root, catalogs: applications.map { (folder: "\($0)/locale", domain: "django") })
  }

  /// Reads all catalogs. `missing` lists the languages that have none.
  func read() -> (fragments: LanguageFragments, missing: [Language]) {
    var original: [String] = []
    var translations: [(language: String, messages: [String])] = []
    for language in Language.all where language != .english {
      let messages = catalogs.flatMap { read($0, in: language) }
      // Every catalog contains the originals, so one language is enough.
      if original.isEmpty { original = messages.map(\.original) }
      translations.append((language.code, messages.map(\.translation)))
    }
    let fragments = LanguageFragments(
      original: (Language.english.code, original), translations: translations)
    let installedCodes = Set(fragments.pools.compactMap { $0.first?.language })
    return (fragments, Language.all.filter { $0 != .english && !installedCodes.contains($0.code) })
  }

  private func read(
    _ catalog: (folder: String, domain: String), in language: Language
  ) -> [MessageCatalog.Message] {
    let path = "\(root)/\(catalog.folder)/\(language.locale)/LC_MESSAGES/\(catalog.domain).mo"
    // Skip catalogs that are missing or use another character set: enough others remain.
    return (try? MessageCatalog(try Files.read(path, limit: Self.bytesMax)).messages) ?? []
  }
}
