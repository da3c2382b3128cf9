/// The wrapper scripts for the language detectors.
enum LanguageScripts {
  /// The seed makes langdetect deterministic, and loading few profiles makes it start quickly.
  static let langdetect = """
    import os, sys
    from langdetect import DetectorFactory, LangDetectException
    from langdetect.detector_factory import PROFILES_DIRECTORY

    def profile(language):
        with open(os.path.join(PROFILES_DIRECTORY, language)) as file:
            return file.read()

    factory = DetectorFactory()
    factory.set_seed(0)
    factory.load_json_profile([profile(language) for language in sys.argv[1:]])
    for line in sys.stdin:
        detector = factory.create()
        detector.append(line)
        try:
            print(*(guess.lang for guess in detector.get_probabilities()), flush=True)
        except LangDetectException:
            print(flush=True)
    """

  /// The library has no binding in Debian. Flag 0x4000 asks for the best guess about short texts;
  /// 23 and 26 are the unknown encoding and language.
  static let cld2 = """
    import sys
    from ctypes import *

    class Hints(Structure):
        _fields_ = [("content", c_char_p), ("domain", c_char_p),
                    ("encoding", c_int), ("language", c_int)]

    library = CDLL("libcld2.so.0")
    detect = library["_ZN4CLD224ExtDetectLanguageSummaryEPKcibPKNS_8CLDHintsEiPNS_8LanguageE"
                     "PiPdPSt6vectorINS_11ResultChunkESaISA_EES7_Pb"]
    code = library["_ZN4CLD212LanguageCodeENS_8LanguageE"]
    code.restype = c_char_p
    hints = Hints(None, None, 23, 26)
    languages, percents, scores = (c_int * 3)(), (c_int * 3)(), (c_double * 3)()
    for line in sys.stdin.buffer:
        text = line.rstrip(b"\\n")
        detect(text, len(text), c_bool(True), byref(hints), 0x4000, languages, percents, scores,
               None, byref(c_int()), byref(c_bool()))
        print(*(code(language).decode() for language in languages), flush=True)
    """

  /// The library returns languages as `[de--utf8][nl--utf8]`, or an uppercase word if it finds
  /// none.
  static let textCat = """
    import sys
    from ctypes import *

    library = CDLL("libexttextcat-2.0.so.0")
    library.special_textcat_Init.restype = c_void_p
    library.textcat_Classify.restype = c_char_p
    folder = b"/usr/share/libexttextcat/"
    models = c_void_p(library.special_textcat_Init(folder + b"fpdb.conf", folder))
    if not models:
        sys.exit("no models")
    for line in sys.stdin.buffer:
        text = line.rstrip(b"\\n")
        reply = library.textcat_Classify(models, text, c_size_t(len(text))).decode()
        print(reply.replace("[", " ").replace("]", " "), flush=True)
    """

  /// Words are also tried capitalized, for German nouns.
  static let aspell = """
    import sys
    from ctypes import *

    library = CDLL("libaspell.so.15")
    for function in "new_aspell_config", "new_aspell_speller", "to_aspell_speller":
        library[function].restype = c_void_p

    def speller(language):
        config = c_void_p(library.new_aspell_config())
        library.aspell_config_replace(config, b"lang", language.encode())
        library.aspell_config_replace(config, b"encoding", b"utf-8")
        result = c_void_p(library.new_aspell_speller(config))
        if library.aspell_error_number(result):
            sys.exit("no dictionary of " + language)
        return c_void_p(library.to_aspell_speller(result))

    def knows(speller, word):
        return any(library.aspell_speller_check(speller, form.encode(), -1) == 1
                   for form in (word, word.capitalize()))

    spellers = {language: speller(language) for language in sys.argv[1:]}
    for line in sys.stdin:
        known = {language: sum(knows(speller, word) for word in line.split())
                 for language, speller in spellers.items()}
        most = max(known.values())
        best = [language for language, count in known.items() if count == most > 0]
        print(*(best if len(best) == 1 else []), flush=True)
    """

  static let pycld2 = """
    import sys, pycld2

    for line in sys.stdin:
        guesses = pycld2.detect(line.strip(), isPlainText=True, bestEffort=True)[2]
        print(*(guess[1] for guess in guesses), flush=True)
    """

  static let py3langid = """
    import sys, py3langid

    for line in sys.stdin:
        print(*(language for language, _ in py3langid.rank(line.strip())[:8]), flush=True)
    """

  static let eld = """
    import sys, eld

    detector = eld.LanguageDetector()
    detector.dynamic_lang_subset(sys.argv[1:])
    for line in sys.stdin:
        print(detector.detect(line).language or "", flush=True)
    """

  /// The library uses the three-letter codes of ISO 639-3.
  static let pyfranc = """
    import sys
    from pyfranc import franc

    codes = dict(cat="ca", ces="cs", dan="da", deu="de", eng="en", spa="es", fra="fr", hrv="hr",
                 ind="id", ita="it", nld="nl", nob="no", pol="pl", por="pt", ron="ro", swe="sv",
                 tur="tr", vie="vi")
    for line in sys.stdin:
        best = franc.lang_detect(line.strip(), minlength=1, whitelist=list(codes))[0][0]
        print(codes.get(best, ""), flush=True)
    """

  /// Replies with the directory of a Python package, without importing it.
  static let packageDirectory = """
    from importlib.util import find_spec

    print(find_spec(input()).submodule_search_locations[0], flush=True)
    """

  /// The module returns alternating languages and confidences.
  static let lingua = """
    use Lingua::Identify qw(langof);
    $| = 1;
    my %method =
      (smallwords => 0.5, prefixes2 => 1, prefixes3 => 1, suffixes3 => 1, ngrams3 => 1.2);
    while (my $text = <STDIN>) {
      chomp $text;
      my @reply = langof({method => \\%method}, $text);
      print join(" ", @reply[grep { $_ % 2 == 0 } 0 .. $#reply]), "\\n";
    }
    """
}
