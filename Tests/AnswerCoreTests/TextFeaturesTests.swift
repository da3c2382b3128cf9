import AnswerCore
import Primitives
import Testing

/// Similarity of free-text answers.
@Suite struct TextFeaturesTests {
  /// Pairs with the same meaning in slightly different words.
  static let paraphrases = [
    (
      "The sky is blue because of Rayleigh scattering.",
      "Because of Rayleigh scattering, the sky is blue."
    ),
    ("It is safe.", "That's safe"),
    ("Canberra is the capital of Australia.", "The capital of Australia is Canberra."),
    ("They signed the treaty in Paris in 1919.", "In 1919 they signed the treaty in Paris."),
    ("It isn't safe.", "It is not safe."),
    ("Plants turn sunlight into sugar.", "A plant turns sunlight into sugar."),
    ("Mount Everest", "The answer is Mount Everest."),
    ("Mount Everest", "It's Mount Everest!"),
    ("Yes, it is safe for children.", "It is safe for children."),
    ("Water boils at 100 degrees at sea level.", "At sea level, water boils at 100 degrees."),
    ("The ship hit an iceberg.", "Because the ship hit an iceberg"),
    ("You can't divide by zero.", "You cannot divide by zero."),
    ("A well-known effect", "a well known effect"),
    ("The moon is made of rock.", "The Moon is made of rocks"),
    ("La capital es Madrid.", "Capital es Madrid"),
    ("Die Erde ist rund.", "Die Erde, ist rund!"),
    ("It is really a matter of taste.", "It's a matter of taste."),
    ("If it rains, the match is cancelled.", "The match is cancelled if it rains."),
    ("猫は鼠を追う。", "猫は鼠を追う"),
    ("在一百度水沸腾", "水沸腾在一百度"),
    ("From Paris to Rome", "To Rome from Paris"),
    ("Salt and pepper", "Salt, pepper"),
    ("The planet Mars", "the planet mars"),
    ("They're the first.", "They are the first"),
    ("They were the first in Rome.", "The first in Rome were they."),
  ]

  /// Pairs with different meanings in nearly the same words.
  static let different = [
    ("It is safe.", "It is not safe."),
    (
      "It is safe for small children who play in the garden.",
      "It is never safe for small children who play in the garden."
    ),
    ("Apollo 11 landed on the moon in 1969.", "Apollo 11 landed on the moon in 1996."),
    ("Paris is the capital of France.", "Lyon is the capital of France."),
    (
      "The river flows through Niger and then into the sea.",
      "The river flows through Nigeria and then into the sea."
    ),
    ("The flame is of methane.", "The flame is of methanol."),
    ("The employer pays.", "The employee pays."),
    ("Dog bites man.", "Man bites dog."),
    (
      "In the final Germany beat Brazil by seven goals to one.",
      "In the final Brazil beat Germany by seven goals to one."
    ),
    ("Flights from Paris to Rome", "Flights from Rome to Paris"),
    ("Flights from Paris to Rome", "Flights to Paris from Rome"),
    ("From Paris to Rome", "From Rome to Paris"),
    ("Pounds to dollars", "Dollars to pounds"),
    ("The key is in the drawer.", "The key is on the drawer."),
    ("He was president.", "He was vice president."),
    ("Pluto is a planet.", "Pluto was a planet."),
    ("Guinea", "Equatorial Guinea"),
    (
      "The river flows through the Republic of Congo.",
      "The river flows through the Democratic Republic of Congo."
    ),
    ("A is larger than B.", "B is larger than A."),
    ("A beats B", "B beats A"),
    ("World War I", "World War II"),
    ("World War", "World War II"),
    ("Tea or coffee", "Tea and coffee"),
    ("All dogs are animals.", "All animals are dogs."),
    ("Prince", "Princess"),
    ("It is legal.", "It is illegal."),
    ("yes", "it is"),
    ("yes", "no"),
    ("Vote for the bill.", "Vote against the bill."),
    ("5 degrees", "-5 degrees"),
    ("More than 5", "less than 5"),
    ("With sugar", "Without sugar"),
    ("Es ist sicher.", "Es ist nicht sicher."),
    ("Das ist sicher", "Das ist sicher nicht"),
    ("C'est possible", "Ce n'est pas possible"),
    ("это безопасно", "это не безопасно"),
    ("这是安全的", "这是不安全的"),
    ("猫は鼠を追う", "鼠は猫を追う"),
    ("安全です", "安全ではない"),
    ("ปลอดภัย", "ไม่ปลอดภัย"),
    ("The man who saw her", "The man whom she saw"),
    ("Red", "Blue"),
    ("This one", "That one"),
    ("Tom is the father of Jim.", "Jim is the father of Tom."),
    ("Give Tom the book of Jim.", "Give Jim the book of Tom."),
    ("Caesar killed Brutus.", "Caesar was killed by Brutus."),
    ("Ukraine has attacked.", "Ukraine has been attacked."),
    ("Apple is sued.", "Apple has sued."),
    ("Apple is sued.", "Apple sued."),
    ("It is sued.", "It sued."),
    ("Tom's attacked.", "Tom attacked."),
    ("Motorola is sold to Google.", "Motorola sold Google."),
    ("Germany lost to Brazil.", "Germany lost Brazil."),
    ("It is for Tom.", "It is Tom."),
    ("It is not simply a theory.", "It is not a theory."),
    ("A few survived.", "Few survived."),
    ("Yes and no", "No"),
    ("Vitamin A", "Vitamin"),
    ("El capital", "La capital"),
    ("(3, 5)", "(5, 3)"),
    ("(0, 1, 0, 0)", "(0, 0, 1, 0)"),
    ("A, B, C", "C, A, B"),
    ("3 to 1, 2 to 0", "2 to 0, 3 to 1"),
    ("3, 5 to 7", "5 to 7, 3"),
    ("It killed the dog.", "The dog killed it."),
    ("It stops.", "Stop it."),
    ("Dogs are animals.", "Animals are dogs."),
    ("He died because he drank.", "Because he died, he drank."),
    ("If it rains, it is cold.", "If it is cold, it rains."),
    (
      "Sunlight is turned into sugar by plants in the leaves.",
      "Sunlight is turned into starch by plants in the leaves."
    ),
  ]

  static func features(of text: String) throws -> TextFeatures {
    try #require(TextFeatures(of: text, key: AnswerFormat(.free).key(of: text)))
  }

  @Test(arguments: paraphrases)
  func `close paraphrases match`(left: String, right: String) throws {
    let (left, right) = (try Self.features(of: left), try Self.features(of: right))
    #expect(left.isNear(right) && right.isNear(left))
  }

  @Test(arguments: different)
  func `different statements in nearly the same words do not match`(left: String, right: String)
    throws
  {
    let (left, right) = (try Self.features(of: left), try Self.features(of: right))
    #expect(!left.isNear(right) && !right.isNear(left))
  }

  @Test func `one different word prevents a match, however long the text`() throws {
    let words = (1...60).map { "word\($0)" }
    let text = try Self.features(of: words.joined(separator: " "))
    for index in words.indices {
      for other in ["other", "other \(words[index])"] {
        var changed = words
        changed[index] = other
        let features = try Self.features(of: changed.joined(separator: " "))
        #expect(!text.isNear(features), "\(other) at \(index)")
      }
    }
  }

  /// The hashes come from `Golden/texts.py`.
  @Test(
    arguments: [
      ("Paris", 0x8917_5f46_97f2_8ffd),
      ("Water boils at 100 °C, mostly.", 0x50ff_4bee_8aed_6931),
      ("It isn’t safe.", 0xadb6_bf9a_e500_932d),
      ("A is larger than B", 0x79ee_24ea_f883_ed8d),
      ("The moon's gravity", 0xfd01_3b05_666a_7cb3),
      ("a well-known effect of glasses", 0xd811_4e54_21cf_a905),
      ("猫は鼠を追う", 0x7912_fcb4_b983_598d),
      ("Это не безопасно", 0x0946_ef76_d2fc_5225),
      ("It is.", 0x9b7a_7698_9782_ec3d),
      (String(repeating: "spam ", count: 200) + "eggs", 0xab56_f783_528e_9df7),
      ("In 1919 they signed the treaty, and left.", 0xe433_0400_aa04_2255),
      ("They were the first in Paris because it's near.", 0x144a_732e_0004_6377),
    ] as [(String, UInt64)])
  func `features match their golden values`(text: String, hash: UInt64) throws {
    let cells = try Self.features(of: text).cells
    #expect(cells.count == 256)
    #expect(
      cells.reduce(0xcbf2_9ce4_8422_2325) {
        ($0 ^ UInt64(UInt8(bitPattern: $1))) &* 0x100_0000_01b3
      } == hash)
  }

  @Test func `only free-text answers have features`() {
    for number in 0..<1_000 {
      let text = "\(number)"
      for kind in AnswerFormat.Kind.allCases where kind != .free {
        #expect(TextFeatures(of: text, key: AnswerFormat(kind).key(of: text)) == nil)
      }
      #expect(TextFeatures(of: "another", key: AnswerFormat(.free).key(of: text)) == nil)
    }
  }
}

/// Clustering of free-text answers.
@Suite struct TextGroupsTests {
  private static func groups(_ answers: [String]) throws -> TextGroups {
    var features: [AnswerKey: TextFeatures] = [:]
    for text in answers { features[key(text)] = try TextFeaturesTests.features(of: text) }
    return TextGroups(answers.map(key), features)
  }

  private static func key(_ text: String) -> AnswerKey { AnswerFormat(.free).key(of: text) }

  @Test func `a group's centre is its most frequent answer`() throws {
    let groups = try Self.groups([
      "That is safe", "It's safe", "It's safe", "It is not safe", "It isn't safe", "It isn't safe",
    ])
    #expect(groups.centre(of: Self.key("That is safe")) == Self.key("It's safe"))
    #expect(groups.centre(of: Self.key("It's safe")) == Self.key("It's safe"))
    #expect(groups.centre(of: Self.key("It is not safe")) == Self.key("It isn't safe"))
    #expect(groups.similarityMillionths(of: Self.key("It's safe")) == 1_000_000)
    let nearness = groups.similarityMillionths(of: Self.key("That is safe"))
    #expect((500_000..<1_000_000).contains(nearness))
  }

  @Test(arguments: UInt64(0)..<50)
  func `groups do not depend on the order of answers`(seed: UInt64) throws {
    var generator = Xoshiro256(seed: seed)
    let starts = ["", "In fact ", "Yes, ", "This means that ", "Because "]
    let ends = ["is safe", "is not safe", "can be safe", "safe is it", "are the safe ones"]
    var answers = (0..<40).map { _ in
      starts[generator.next(below: starts.count)] + "it " + ends[generator.next(below: ends.count)]
    }
    let first = try Self.groups(answers)
    let centres = answers.map { first.centre(of: Self.key($0)) }
    #expect(Set(centres).count < Set(answers).count)
    let all = answers
    generator.shuffle(&answers)
    let second = try Self.groups(answers)
    #expect(all.map { second.centre(of: Self.key($0)) } == centres)
  }

  @Test(arguments: [(TextGroups.centresMax - 1, true), (TextGroups.centresMax, false)])
  func `texts beyond the limit on centres stay ungrouped`(count: Int, areGrouped: Bool) throws {
    let others = (0..<count).map { "number \($0)" }
    let groups = try Self.groups(others + others + ["It is safe", "It's safe"])
    let centres = Set(["It is safe", "It's safe"].map { groups.centre(of: Self.key($0)) })
    #expect(centres.count == (areGrouped ? 1 : 2))
    #expect(others.allSatisfy { groups.centre(of: Self.key($0)) == Self.key($0) })
  }
}
