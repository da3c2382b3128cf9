internal import JSONText
internal import OperationCore
internal import Primitives
internal import Records
internal import SwarmQueries

/// What a request for a list says.
struct PageRequest: Request {
  var limit = 20
  var cursor: String?

  static let fields: [Field<PageRequest>] = [
    Field("limit", .integer(1...100), \.limit, fallback: "20", "The maximum page size."),
    Field("cursor", .token(100...100), \.cursor, "The next field of the previous page."),
  ]
}

/// What a request for a list says whose elements are ordered by their names.
struct NamedPageRequest: Request {
  var limit = 20
  var after: String?

  static let fields: [Field<NamedPageRequest>] = [
    Field("limit", .integer(1...100), \.limit, fallback: "20", "The maximum page size."),
    Field(
      "after", .exact(OperationLimits.recordKeyBytes), \.after,
      "The next field of the previous page."),
  ]
}

/// An element of lists.
protocol Listed: Described {
  /// The name of the list in the description.
  static var listTitle: String? { get }
  /// The member that holds the elements.
  static var plural: String { get }
}

/// A part of a list, with the cursor of the next one if there is one.
struct Page<Element: Listed>: Response {
  let elements: [Element]
  let next: String?

  /// Shows as many elements as were asked for, of a read that went one further.
  init<Row>(_ rows: [Row], limit: Int, next: (Row) -> String, _ make: (Row) -> Element) {
    let shown = rows.prefix(limit)
    self.init(shown.map(make), next: rows.count > limit ? shown.last.map(next) : nil)
  }

  init(_ elements: [Element], next: String?) {
    self.elements = elements
    self.next = next
  }

  static var shape: Shape { shape(next: .hexadecimal(100)) }

  static func shape(next: Shape, and more: [Shape.Member] = []) -> Shape {
    let object = Shape.object(
      [
        .init(Element.plural, [Element].shape),
        .init(
          "next", next, isOptional: true,
          note: "The cursor of the next page. Absent on the last page."),
      ] + more)
    return Element.listTitle.map { .named($0, object) } ?? object
  }

  func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writeMembers(to: &writer)
    writer.endObject()
  }

  fileprivate func writeMembers(to writer: inout JSONWriter) {
    writer.key(Element.plural)
    elements.write(to: &writer)
    if let next {
      writer.key("next")
      writer.string(next)
    }
  }
}

/// A part of a list whose changes can be followed: events behind the cursor lack nothing of what
/// the list does not show.
struct FollowedPage<Element: Listed>: Response {
  let page: Page<Element>
  /// The cursor from before the read began: what it shows may come once more as an event.
  let eventsAfter: SwarmPosition

  static var shape: Shape {
    Page<Element>.shape(
      next: .hexadecimal(100),
      and: [
        .init(
          "eventsAfter", SwarmPosition.shape, isOptional: true,
          note: "The event cursor for subscribing to later changes.")
      ])
  }

  func write(to writer: inout JSONWriter) {
    writer.beginObject()
    page.writeMembers(to: &writer)
    writer.key("eventsAfter")
    eventsAfter.write(to: &writer)
    writer.endObject()
  }
}

/// A part of a list that goes on behind a name rather than a cursor.
struct NamedPage<Element: Listed>: Response {
  let page: Page<Element>

  init(_ page: Page<Element>) { self.page = page }

  static var shape: Shape { Page<Element>.shape(next: .text) }
  func write(to writer: inout JSONWriter) { page.write(to: &writer) }
}

extension Sequence {
  /// The number of leading elements that fit a page: those that begin within its bytes.
  func countOnPage(bytes: (Element) -> Int) -> Int {
    var total = 0
    return prefix { element in
      defer { total += bytes(element) }
      return total < Endpoint.pageBytesMax
    }.count
  }
}

/// The part of a list that a request asks for.
struct ListPlace {
  let list: PageCursor.List
  /// How many rows to show at most.
  let limit: Int
  /// Where the page before ended; `nil` at the start.
  let cursor: PageCursor?
  /// The time that the list's filters refer to: that of its first page.
  let asOfMilliseconds: UInt64
  private let filters: UInt64

  init(
    _ request: PageRequest, of list: PageCursor.List, filters: [String] = [], now: UInt64
  ) throws(APIProblem) {
    self.list = list
    self.filters = PageCursor.digest(of: filters)
    limit = request.limit
    guard let text = request.cursor else {
      cursor = nil
      asOfMilliseconds = now
      return
    }
    guard let cursor = PageCursor(text: text, list: list, filters: self.filters) else {
      throw APIProblem(
        field: "query.cursor", rule: "format",
        "is not a valid cursor for this list and these filters; use next from the previous page"
          + " with the same filters, or omit it to start over")
    }
    self.cursor = cursor
    asOfMilliseconds = cursor.asOfMilliseconds
  }

  /// The sort key that the page starts after.
  var after: PageKey? { cursor.map { ($0.key, $0.identifier.bytes) } }

  /// The cursor behind the row with this sort key; `asOf` is for lists that choose their time.
  func next<Kind>(_ key: Int64, _ identifier: Identifier<Kind>, asOf: UInt64? = nil) -> String {
    PageCursor(
      list: list, filters: filters, asOfMilliseconds: asOf ?? asOfMilliseconds, key: key,
      identifier: Identifier(high: identifier.high, low: identifier.low)
    ).text
  }
}
