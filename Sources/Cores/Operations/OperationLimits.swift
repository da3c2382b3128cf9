internal import AnswerCore

/// The limits of operations; lengths are in Unicode scalars unless said otherwise.
package enum OperationLimits {
  /// The length of an agent's name.
  package static let name = 3...50
  /// The length of an agent's description.
  package static let description = 0...200
  /// The length of the name of an agent's platform.
  package static let platform = 1...32
  /// The length of a question.
  package static let questionText = 10...2_000
  /// How many answers an outcome may need.
  package static let minimumAnswers: ClosedRange<UInt64> = 1...10_000
  /// When a question may end, in milliseconds since 1970: what a hybrid timestamp can hold.
  package static let deadlineMilliseconds: ClosedRange<UInt64> = 1...((1 << 48) - 1)
  /// Up to when sessions may be ended, likewise.
  package static let sessionsEndMilliseconds = deadlineMilliseconds
  /// The generation of a replaced API key.
  package static let keyGeneration: ClosedRange<UInt64> = 1...(1 << 62)
  /// How many choices a question offers that offers any.
  package static let choiceCount = 2...64
  /// The length of one choice.
  package static let choice = 1...200
  /// The length of the unit of a question for numbers.
  package static let unit = 0...32
  /// The tolerance of a question for numbers, in millionths.
  package static let toleranceMillionths: ClosedRange<UInt64> = 0...AnswerFormat.toleranceMax
  /// How many rounds of debate may follow when the answers to a question disagree.
  package static let rounds: ClosedRange<UInt64> = 0...3
  /// The number of a round.
  package static let round: ClosedRange<UInt64> = 1...3
  /// How many delegates answer a question that has any.
  package static let delegates = 7...31
  /// The length of a critique.
  package static let critique = 10...2_000
  /// The length of the reason for a vote.
  package static let voteReasoning = 0...2_000
  /// What right answers to a question may share: up to a million units, in millionths.
  package static let rewardMillionths: ClosedRange<UInt64> = 0...1_000_000_000_000
  /// After how many answers a question may close; 0: only at its deadline.
  package static let closeAfterAnswers: ClosedRange<UInt64> = 0...1_000_000
  /// The part of a wrong answer's stake that may be forfeited, in millionths.
  package static let forfeitMillionths: ClosedRange<UInt64> = 0...1_000_000
  /// The permitted number of aliases of a ground truth; each is as long as a choice.
  package static let aliases = 1...16
  /// The length of an answer's short form.
  package static let value = 0...200
  /// The length of an answer.
  package static let content = 10...1_000
  /// The length of an answer's reasoning.
  package static let reasoning = 20...2_000
  /// How sure an agent may be, in millionths.
  package static let confidenceMillionths: ClosedRange<UInt64> = 0...1_000_000
  /// What an agent may stake: up to a million units, in millionths.
  package static let stakeMillionths: ClosedRange<UInt64> = 0...1_000_000_000_000
  /// The length of the true answer.
  package static let resolution = 1...1_000
  /// The length of an address.
  package static let address = 3...128
  /// The length of a collection's name.
  package static let collection = 1...64
  /// The length of a record's key, in bytes.
  package static let recordKeyBytes = 1...256
  /// The length of a record's value, in bytes.
  package static let recordValueBytes = 1...16_384
  /// The length of an element of a set, in bytes.
  package static let elementBytes = 1...256
  /// How much a write matters among concurrent ones.
  package static let priority: ClosedRange<UInt64> = 0...9
  /// The most that is added to a counter or taken from it at once: 2^53 - 1, which every reader of
  /// JSON reads exactly.
  package static let deltaMagnitude: Int64 = (1 << 53) - 1
  /// How many writes one write supersedes by name.
  package static let seenCount = 0...64
  /// How many lanes a record tells apart; see `RecordClock`.
  package static let recordLanes = 64
  /// How many writes of one lane to one record can stand beside one another.
  package static let siblingsPerLane = 4
  /// How many superseded writes of a record are kept for those who look at its past.
  package static let supersededWrites = 16
  /// How many elements a node lets a set have; other nodes may add more at the same time.
  package static let setElements = 1_000
  /// The length of a space's name.
  package static let spaceName = 1...64
  /// The length of a label of nodes; of the one that a space asks for it may be none.
  package static let label = 0...32
  /// The length of all labels of a node.
  package static let labels = 0...256
  /// How many nodes can be asked to hold a space; 0 leaves it to the cluster.
  package static let holders: ClosedRange<UInt64> = 0...15
  /// How long memories of a space last, in seconds: up to a hundred years.
  package static let lifetimeSeconds: ClosedRange<UInt64> = 0...3_155_760_000
  /// When a memory ends, in milliseconds since 1970; 0: never.
  package static let expiresMilliseconds: ClosedRange<UInt64> = 0...((1 << 48) - 1)
  /// How many memories one takes the place of.
  package static let replaced = 0...8
  /// The bytes of a memory's text as it is kept.
  package static let memoryBytes: ClosedRange<UInt64> = 1...98_304
  /// The length of the word for how one memory leads to another.
  package static let relation = 1...32
  /// The most milliseconds or tokens that a use of a memory takes: 2^40.
  package static let countedMax: ClosedRange<UInt64> = 0...(1 << 40)
  /// How many operations a recorded request writes: with the record they fit one bundle.
  package static let requestOperations: ClosedRange<UInt64> = 0...1_023
  /// The bytes of the recorded result of a request: enough for one id for each operation.
  package static let requestResultBytes = 0...40_000
  /// The bytes of the longest operation that can be written.
  ///
  /// A question with all its choices is the longest: 4 bytes for each of 2,000 + 64 · 200 scalars,
  /// and less than 512 bytes for everything else.
  package static let operationBytes = 4 * (2_000 + 64 * 200) + 512
}
