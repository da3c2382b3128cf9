internal import Memories
internal import Operations
internal import ServiceKit

/// The filter fields in the bodies of recall and delete requests.
struct FilterRequest: Request {
  var kinds: [String]?
  var session: String?
  var tags: [String]?
  var since: Int64?
  var until: Int64?
  var minimumReward: Millionths?
  var success: Bool?
  var key: String?
  var metadata: String?

  static let metadataNote =
    #"Only memories whose metadata matches, e.g. {"user": "ann", "year": {"$gte": 2024}}."#
  static let fields: [Field<FilterRequest>] = [
    Field("kinds", .choices(MemoryForm.names), \.kinds, "Only memories of these kinds."),
    Field("session", .line(1...200), \.session, "Only memories of this session."),
    Field(
      "tags", .lines(each: 1...64, count: 1...16), \.tags, "Only memories with all of these tags."),
    Field("since", .date(.down), \.since, "Only memories from this time onward."),
    Field("until", .date(.up), \.until, "Only memories up to this time."),
    Field(
      "minimumReward", .signed(-1_000_000...1_000_000), \.minimumReward,
      "Only memories with at least this reward."),
    Field("success", .flag, \.success, "Only memories with this success value."),
    Field("key", .exact(1...256), \.key, "Only memories with this key."),
    Field("metadata", .json(0...MetadataFilter.bytesMax), \.metadata, metadataNote),
  ]

  /// Builds the filter. The prefix is prepended to field names in errors.
  func filter(at prefix: String = "") throws(APIProblem) -> MemoryFilter {
    var filter = MemoryFilter()
    filter.forms = (kinds ?? []).compactMap(MemoryForm.init(named:))
    filter.session = session
    filter.key = key
    filter.tags = tags ?? []
    filter.since = since ?? filter.since
    filter.until = until ?? filter.until
    filter.rewardMillionths = minimumReward?.number
    filter.isSuccess = success
    guard let metadata else { return filter }
    do throws(MetadataFilter.Fault) {
      filter.metadata = try MetadataFilter(json: Array(metadata.utf8))
    } catch {
      throw APIProblem(field: prefix + "metadata", rule: "format", error.detail)
    }
    return filter
  }
}
