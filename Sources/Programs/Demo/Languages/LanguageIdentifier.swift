internal import Platform

/// A language detector from Debian or PyPI.
///
/// Each runs in a wrapper script that reads one text per line and replies with the candidate
/// languages, best first. That way it starts only once, and a library crash is isolated.
package enum LanguageIdentifier: String, CaseIterable, Sendable {
  /// Compares character n-grams with profiles from Wikipedia.
  case langdetect
  /// The Compact Language Detector of Chromium.
  case cld2 = "CLD2"
  /// Compares the most frequent character n-grams, as LibreOffice does.
  case textCat = "TextCat"
  /// Picks the language whose spelling dictionary contains the most words, unless there is a tie.
  case aspell
  /// A Perl module that uses short words, prefixes and suffixes.
  case lingua = "Lingua::Identify"
  /// PyPI's build of langdetect.
  case pypiLangdetect = "langdetect (PyPI)"
  /// PyPI's build of CLD2.
  case pycld2
  /// A naive Bayes classifier over byte n-grams.
  case py3langid
  /// The Efficient Language Detector, which scores the n-grams of each word.
  case eld = "ELD"
  /// Compares trigrams with those of the Universal Declaration of Human Rights.
  case pyfranc

  package static let debian = allCases.filter { !$0.packages.isEmpty }
  static let pypi = allCases.filter(\.packages.isEmpty)

  /// Runs a script in the Python environment that has the wheel, or else in the active one.
  static var environmentPython: [String] {
    // Unlike -I, -P keeps packages that were installed with --user.
    [Environment.value("SWARMORACLE_PYTHON") ?? "python3", "-P", "-X", "utf8", "-c"]
  }

  /// The Debian packages that provide it.
  package var packages: [String] {
    switch self {
    case .langdetect: ["python3-langdetect"]
    case .cld2: ["python3", "libcld2-0"]
    case .textCat: ["python3", "libexttextcat-2.0-0"]
    case .aspell: ["python3"] + Language.all.compactMap(\.dictionaryPackage)
    case .lingua: ["liblingua-identify-perl"]
    case .pypiLangdetect, .pycld2, .py3langid, .eld, .pyfranc: []
    }
  }

  /// The wrapper's command line. Debian's detectors use the system interpreters, because others in
  /// `PATH` may lack Debian's modules.
  package var command: [String] {
    let python = ["/usr/bin/python3", "-I", "-X", "utf8", "-c"]
    let codes = Language.all.map(\.code)
    return switch self {
    case .langdetect: python + [LanguageScripts.langdetect] + codes
    case .cld2: python + [LanguageScripts.cld2]
    case .textCat: python + [LanguageScripts.textCat]
    case .aspell:
      python + [LanguageScripts.aspell]
        + Language.all.filter { $0.dictionaryPackage != nil }.map(\.locale)
    case .lingua: ["/usr/bin/perl", "-CS", "-e", LanguageScripts.lingua]
    case .pypiLangdetect: Self.environmentPython + [LanguageScripts.langdetect] + codes
    case .pycld2: Self.environmentPython + [LanguageScripts.pycld2]
    case .py3langid: Self.environmentPython + [LanguageScripts.py3langid]
    case .eld: Self.environmentPython + [LanguageScripts.eld] + codes
    case .pyfranc: Self.environmentPython + [LanguageScripts.pyfranc]
    }
  }

  /// Returns the first language in a reply that is among the choices, if any.
  ///
  /// Detectors write languages as `pt`, `pt_BR` or `pt--utf8`, and Norwegian as `nb` or `nn`.
  package static func language(in reply: String, among choices: [String]) -> String? {
    for name in reply.split(separator: " ") {
      let code = name.prefix { $0 != "-" && $0 != "_" }
      let language = code == "nb" || code == "nn" ? "no" : String(code)
      if choices.contains(language) { return language }
    }
    return nil
  }
}
