import Drills
import JSONText
import Testing

struct ResponseDifferenceTests {
  private let response: JSONValue = ["records": [["key": "a", "asOf": "noon"]]]

  @Test func `an ignored field may differ at any depth`() {
    let later: JSONValue = ["records": [["key": "a", "asOf": "dusk"]]]
    #expect(response.difference(from: later, except: ["asOf"]) == nil)
  }

  @Test func `a difference is reported with its path`() {
    let other: JSONValue = ["records": [["key": "b", "asOf": "dusk"]]]
    #expect(
      response.difference(from: other, except: ["asOf"]) == #".records[0].key is "a" and "b""#)
  }

  @Test func `a missing entry or field is a difference`() {
    #expect(response.difference(from: ["records": []], except: ["asOf"]) != nil)
    #expect(response.difference(from: ["records": [["asOf": "noon"]]], except: ["asOf"]) != nil)
  }
}
