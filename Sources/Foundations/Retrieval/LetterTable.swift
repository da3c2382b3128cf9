internal import Primitives

/// Tables that classify characters and fold them to lowercase without accents.
///
/// Latin, Greek and Cyrillic letters are folded as Unicode 14 decomposes them, and đ to d, as it is
/// typed without accents. For other scripts, the tables list punctuation and optional marks;
/// everything else is a letter.
enum LetterTable {
  /// A character's class for tokenization.
  enum Letter: Equatable {
    /// A character between words.
    case separator
    /// An accent or a vowel point: skipped.
    case mark
    /// A letter or digit of a script with spaces between words.
    case spaced(UInt32)
    /// A character of a script without spaces between words.
    case unspaced(UInt32)
  }

  /// The folded form of each ASCII character; 0 for a separator.
  static let ascii: [UInt8] = (0..<128 as Range<UInt8>).map { byte in
    switch byte {
    case 0x30...0x39, 0x61...0x7a: byte
    case 0x41...0x5a: byte + 32
    default: 0
    }
  }

  /// Classifies and folds a non-ASCII character.
  static func letter(_ scalar: UInt32) -> Letter {
    switch scalar {
    case 0x300...0x36f, 0x483...0x489: .mark
    case 0xc0...0x24f: folded(latin[Int(scalar - 0xc0)])
    case 0x370...0x52f: folded(greekAndCyrillic[Int(scalar - 0x370)])
    case 0x1e00...0x1ffc: folded(latinAndGreekExtended[Int(scalar - 0x1e00)])
    case 0xff10...0xff19: .spaced(scalar - 0xff10 + 0x30)
    case 0xff21...0xff3a: .spaced(scalar - 0xff21 + 0x61)
    case 0xff41...0xff5a: .spaced(scalar - 0xff41 + 0x61)
    default:
      if contains(marks, scalar) {
        .mark
      } else if contains(separators, scalar) {
        .separator
      } else {
        contains(unspaced, scalar) ? .unspaced(scalar) : .spaced(scalar)
      }
    }
  }

  private static func folded(_ letter: Unicode.Scalar) -> Letter {
    letter == " " ? .separator : .spaced(letter.value)
  }

  /// Whether one of the sorted ranges contains a scalar. O(log n).
  private static func contains(_ ranges: [ClosedRange<UInt32>], _ scalar: UInt32) -> Bool {
    let low = ranges.partitionPoint { $0.upperBound < scalar }
    return low < ranges.count && ranges[low].contains(scalar)
  }

  /// Hebrew and Arabic vowel points, joiners and variation selectors.
  private static let marks: [ClosedRange<UInt32>] = [
    0x591...0x5bd, 0x5bf...0x5bf, 0x5c1...0x5c2, 0x5c4...0x5c5, 0x5c7...0x5c7, 0x610...0x61a,
    0x640...0x640, 0x64b...0x65f, 0x670...0x670, 0x6d6...0x6dc, 0x6df...0x6e8, 0x6ea...0x6ed,
    0x1ab0...0x1aff, 0x1dc0...0x1dff, 0x200b...0x200f, 0x2060...0x2060, 0x20d0...0x20ff,
    0xfe00...0xfe0f, 0xfe20...0xfe2f, 0xfeff...0xfeff, 0xe0100...0xe01ef,
  ]

  /// Punctuation, symbols and noncharacters.
  private static let separators: [ClosedRange<UInt32>] = [
    0x80...0xa9, 0xab...0xb1, 0xb4...0xb4, 0xb6...0xb8, 0xbb...0xbf, 0x2c2...0x2df, 0x55a...0x55f,
    0x589...0x58f, 0x5be...0x5be, 0x5c0...0x5c0, 0x5c3...0x5c3, 0x5c6...0x5c6, 0x5f3...0x60f,
    0x61b...0x61f, 0x66a...0x66d, 0x6d4...0x6d4, 0x6dd...0x6de, 0x6e9...0x6e9, 0x700...0x70f,
    0x964...0x965, 0x970...0x970, 0x9f2...0x9f3, 0xaf0...0xaf1, 0xbf3...0xbfa, 0xdf4...0xdf4,
    0xe2f...0xe2f, 0xe3f...0xe3f, 0xe4f...0xe4f, 0xe5a...0xe5b, 0xf01...0xf17,
    0xf1a...0xf1f, 0xf3a...0xf3d, 0x104a...0x104f, 0x10fb...0x10fb, 0x1360...0x1368,
    0x17d4...0x17d6, 0x17d8...0x17db, 0x1800...0x180a, 0x1ffd...0x206f, 0x207a...0x207e,
    0x208a...0x208e, 0x20a0...0x20cf, 0x2100...0x2101, 0x2103...0x2106, 0x2116...0x2118,
    0x2120...0x2123, 0x2190...0x244a, 0x249c...0x24e9, 0x2500...0x2775, 0x2794...0x2bff,
    0x2e00...0x2e7f, 0x2ff0...0x3004, 0x3008...0x3020, 0x3030...0x3030, 0x3036...0x3037,
    0x303d...0x303f, 0x309b...0x309c, 0x30a0...0x30a0, 0x30fb...0x30fb, 0xd800...0xf8ff,
    0xfd3e...0xfd4f, 0xfe10...0xfe19, 0xfe30...0xfe6f, 0xff00...0xff0f, 0xff1a...0xff20,
    0xff3b...0xff40, 0xff5b...0xff65, 0xffe0...0xffff, 0x1d000...0x1d3ff, 0x1f000...0x1fbff,
    0xe0000...0xe00ff, 0xf0000...0x10ffff,
  ]

  /// The Thai, Lao, Tibetan, Burmese, Khmer, Korean, Chinese and Japanese scripts.
  private static let unspaced: [ClosedRange<UInt32>] = [
    0xe00...0xfff, 0x1000...0x109f, 0x1100...0x11ff, 0x1780...0x17ff, 0x1950...0x19df,
    0x1a20...0x1aaf, 0x2e80...0x2fdf, 0x3005...0x31ff, 0x3400...0x4dbf, 0x4e00...0x9fff,
    0xa9e0...0xa9ff, 0xaa60...0xaa7f, 0xac00...0xd7ff, 0xf900...0xfaff, 0xff66...0xffdc,
    0x1b000...0x1b2ff, 0x20000...0x3ffff,
  ]

  /// U+00C0 to U+024F.
  private static let latin = Array(
    """
    aaaaaaæceeeeiiiiðnooooo øuuuuyþßaaaaaaæceeeeiiiiðnooooo øuuuuyþyaaaaaaccccccccdd\
    ddeeeeeeeeeegggggggghhħħiiiiiiiiiıĳĳjjkkĸllllllŀŀłłnnnnnnŉŋŋooooooœœrrrrrrssssss\
    ssttttŧŧuuuuuuuuuuuuwwyyyzzzzzzsƀɓƃƃƅƅɔƈƈɖɗƌƌƍǝəɛƒƒɠɣƕɩɨƙƙƚƛɯɲƞɵooƣƣƥƥʀƨƨʃƪƫƭƭʈu\
    uʊʋƴƴƶƶʒƹƹƺƻƽƽƾƿǀǁǂǃǆǆǆǉǉǉǌǌǌaaiioouuuuuuuuuuǝaaaaææǥǥggkkooooʒʒjǳǳǳggƕƿnnaaææøø\
    aaaaeeeeiiiioooorrrruuuussttȝȝhhƞȡȣȣȥȥaaeeooooooooyyȴȵȶȷȸȹⱥȼȼƚⱦȿɀɂɂƀʉʌɇɇɉɉɋɋɍɍɏɏ
    """.unicodeScalars)

  /// U+0370 to U+052F.
  private static let greekAndCyrillic = Array(
    """
    ͱͱͳͳʹ ͷͷ  ͺͻͼͽ ϳ      α εηι ο υωιαβγδεζηθικλμνξοπρ στυφχψωιυαεηιυαβγδεζηθικλμνξο\
    πρσστυφχψωιυουωϗϐϑϒϒϒϕϖϗϙϙϛϛϝϝϟϟϡϡϣϣϥϥϧϧϩϩϫϫϭϭϯϯϰϱϲϳθϵ ϸϸϲϻϻϼͻͼͽееђгєѕііјљњћкиуџ\
    абвгдежзииклмнопрстуфхцчшщъыьэюяабвгдежзииклмнопрстуфхцчшщъыьэюяееђгєѕііјљњћкиуџ\
    ѡѡѣѣѥѥѧѧѩѩѫѫѭѭѯѯѱѱѳѳѵѵѵѵѹѹѻѻѽѽѿѿҁҁ        ҋҋҍҍҏҏґґғғҕҕҗҗҙҙққҝҝҟҟҡҡңңҥҥҧҧҩҩҫҫҭҭүү\
    ұұҳҳҵҵҷҷҹҹһһҽҽҿҿӏжжӄӄӆӆӈӈӊӊӌӌӎӎӏааааӕӕееәәәәжжззӡӡииииооөөөөээууууууччӷӷыыӻӻӽӽӿӿ\
    ԁԁԃԃԅԅԇԇԉԉԋԋԍԍԏԏԑԑԓԓԕԕԗԗԙԙԛԛԝԝԟԟԡԡԣԣԥԥԧԧԩԩԫԫԭԭԯԯ
    """.unicodeScalars)

  /// U+1E00 to U+1FFC.
  private static let latinAndGreekExtended = Array(
    """
    aabbbbbbccddddddddddeeeeeeeeeeffgghhhhhhhhhhiiiikkkkkkllllllllmmmmmmnnnnnnnnoooo\
    oooopppprrrrrrrrssssssssssttttttttuuuuuuuuuuvvvvwwwwwwwwwwxxxxyyzzzzzzhtwyẚsẜẝßẟ\
    aaaaaaaaaaaaaaaaaaaaaaaaeeeeeeeeeeeeeeeeiiiioooooooooooooooooooooooouuuuuuuuuuuu\
    uuyyyyyyyyỻỻỽỽỿỿααααααααααααααααεεεεεε  εεεεεε  ηηηηηηηηηηηηηηηηιιιιιιιιιιιιιιιι\
    οοοοοο  οοοοοο  υυυυυυυυ υ υ υ υωωωωωωωωωωωωωωωωααεεηηιιοουυωω  αααααααααααααααα\
    ηηηηηηηηηηηηηηηηωωωωωωωωωωωωωωωωααααα ααααααα ι   ηηη ηηεεηηη   ιιιι  ιιιιιι    \
    υυυυρρυυυυυυρ     ωωω ωωοοωωω
    """.unicodeScalars)
}
