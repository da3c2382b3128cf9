import CommandLineTool
import Primitives
import ProgramKit
import Testing

struct TimeArgumentTests {
  @Test(arguments: [
    ("2027-01-31T14:30:05Z", "14:30:05.999"), ("2027-01-31t14:30z", "14:30:00.000"),
    ("20270131T143005Z", "14:30:05.999"), (" 2027-01-31 14:30:05 UTC\r\n", "14:30:05.999"),
    ("2027-01-31 15:30:05,123456789+01:00", "14:30:05.123"),
    ("2027-01-31 09:00:05.5 -0530", "14:30:05.500"), ("2027-01-31 16:30+02", "14:30:00.000"),
    ("2027-01-31Z", "00:00:00.000"),
  ])
  func `times are accepted as programs print them`(text: String, time: String) throws {
    let milliseconds = try TimeArgument.milliseconds(text, of: "--until")
    #expect(CalendarTime.text(milliseconds: milliseconds) == "2027-01-31T\(time)Z")
  }

  @Test(arguments: [
    "", "yesterday", "14:30", "01/02/2027", "2027-02-30", "2027-01-31 14", "2027-01-31 2:30",
    "2027-01-31 14:30 PM", "2027-01-31 14:30 CET", "2027-01-31 14:30+1", "1801405805",
    "2027-01-31T14:30:05.Z", "٢٠٢٧-٠١-٣١",
  ])
  func `an ambiguous or invalid time is refused`(text: String) {
    #expect(throws: UsageError.self) { try TimeArgument.milliseconds(text, of: "--until") }
  }
}
