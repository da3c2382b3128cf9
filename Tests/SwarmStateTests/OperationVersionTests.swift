import AnswerCore
import Operations
import Primitives
import Records
import Testing

/// The protocol versions that introduced operations, on which the replay of stored blocks relies.
@Suite struct OperationVersionTests {
  private static let samples: [SwarmOperation] = {
    var generator = Xoshiro256(seed: 0, purpose: "samples")
    return SwarmOperation.samples(using: &generator)
  }()

  @Test func `every operation has a version`() {
    #expect(Self.samples.filter { $0.protocolVersion == 0 }.map(\.header.tag) == [])
  }

  @Test(
    arguments: [(80...83, 7), (84...91, 8), (92...101, 9), (102...103, 10)]
      as [(ClosedRange<UInt8>, UInt16)])
  func `the high tags keep their versions`(tags: ClosedRange<UInt8>, version: UInt16) {
    let operations = Self.samples.filter { tags.contains($0.header.tag) }
    #expect(operations.map(\.protocolVersion) == tags.map { _ in version })
  }

  @Test func `a question needs the version of its form, its policy and its size`() {
    func version(_ change: (inout QuestionPosting) -> Void) -> UInt16 {
      var posting = QuestionPosting(
        terms: QuestionTerms(AnswerFormat(.short), policy: QuestionPolicy()))
      change(&posting)
      return SwarmOperation.ask(posting).protocolVersion
    }
    #expect(version { $0.text = String(repeating: "é", count: 2_000) } == 7)
    #expect(version { $0.text = String(repeating: "e", count: 2_001) } == 9)
    #expect(version { $0.choices = (0..<64).map(String.init) } == 7)
    #expect(version { $0.choices = (0..<65).map(String.init) } == 9)
    #expect(version { $0.terms?.form = AnswerFormat(.short).lenient } == 8)
    #expect(version { $0.terms?.policy?.isStrict = true } == 7)
    var strict = QuestionPolicy(boundsWeights: true)
    strict.isStrict = true
    #expect(version { $0.terms?.policy = strict } == 9)
  }

  @Test func `a ground truth needs version 8 for many or long aliases`() {
    guard case .resolve(var resolution)? = Self.samples.first(where: { $0.header.tag == 33 }) else {
      Issue.record("no sample has aliases")
      return
    }
    for (count, length, version) in [(16, 200, 7), (17, 1, 8), (1, 201, 8)] {
      resolution.aliases = Array(repeating: String(repeating: "a", count: length), count: count)
      #expect(SwarmOperation.resolve(resolution).protocolVersion == version)
    }
  }
}
