internal import Platform
internal import Glibc
internal import ProgramKit

/// A terminal of which a live view has the whole screen, until it gives back what was there.
///
/// Keys come at once and are not shown; Ctrl-C is one of them.
struct Terminal: Sendable {
  /// What ends a view: `q`, Ctrl-C, Ctrl-D.
  static let endKeys: [UInt8] = [UInt8(ascii: "q"), UInt8(ascii: "Q"), 3, 4]

  private let console: Console
  /// How the keyboard was set; `nil` when the input is no terminal.
  private let keyboard: termios?

  /// Takes the screen; `nil` where there is none, or one whose cursor cannot be moved.
  init?(_ console: Console) {
    guard console.isTerminal, Environment.value("TERM") ?? "dumb" != "dumb" else { return nil }
    self.console = console
    var settings = termios()
    if isatty(STDIN_FILENO) == 1, tcgetattr(STDIN_FILENO, &settings) == 0 {
      keyboard = settings
      settings.c_lflag &= ~tcflag_t(ICANON | ECHO | ISIG)
      tcsetattr(STDIN_FILENO, TCSANOW, &settings)
    } else {
      keyboard = nil
    }
    // Another screen, without a cursor.
    console.write("\u{1B}[?1049h\u{1B}[?25l")
  }

  /// Gives back what was there.
  func restore() {
    console.write("\u{1B}[?25h\u{1B}[?1049l")
    if var keyboard { tcsetattr(STDIN_FILENO, TCSANOW, &keyboard) }
  }

  /// How many characters it shows: 80 by 24 when it does not say.
  var size: (columns: Int, rows: Int) {
    var size = winsize()
    guard ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0, size.ws_row > 0
    else { return (80, 24) }
    return (Int(size.ws_col), Int(size.ws_row))
  }

  /// Shows lines in place of those before.
  func show(_ lines: [String]) {
    let (columns, rows) = size
    let text = lines.prefix(rows).map { ScreenText.cut($0, to: columns) + "\u{1B}[K" }
    // The whole screen at once: a terminal far away shows no half of it.
    console.write("\u{1B}[H" + text.joined(separator: "\r\n") + "\u{1B}[J")
  }

  /// The next key; `nil` when none comes within some time.
  func key(milliseconds: Int) -> UInt8? {
    guard keyboard != nil else {
      poll(nil, 0, Int32(clamping: milliseconds))
      return nil
    }
    var entry = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
    guard poll(&entry, 1, Int32(clamping: milliseconds)) > 0 else { return nil }
    var key: UInt8 = 0
    // A terminal that is gone sends nothing any more, which is the end as well.
    return read(STDIN_FILENO, &key, 1) == 1 ? key : Terminal.endKeys.last
  }
}

/// Lines for screens of a certain width.
enum ScreenText {
  /// A line without what is beyond `columns`; colours take none.
  static func cut(_ line: String, to columns: Int) -> String {
    var result = ""
    var used = 0
    var isColor = false
    for character in line {
      if character == "\u{1B}" { isColor = true }
      if isColor {
        result.append(character)
        isColor = !character.isLetter
      } else if used < columns {
        result.append(character)
        used += 1
      }
    }
    return result
  }

  /// A text in lines of up to `columns`, broken between words; those after the first are set in.
  static func broken(_ text: String, to columns: Int) -> [String] {
    var lines: [String] = []
    var line = ""
    for word in text.split(separator: " ") {
      if !line.isEmpty, line.count + 1 + word.count > columns {
        lines.append(line)
        line = "  \(word)"
      } else {
        line += line.isEmpty ? word : " \(word)"
      }
    }
    return lines + (line.isEmpty ? [] : [line])
  }

  /// What somebody else has written, without characters that order a terminal about.
  static func harmless(_ text: String) -> String {
    String(
      String.UnicodeScalarView(
        text.unicodeScalars.map { $0.properties.generalCategory == .control ? "\u{FFFD}" : $0 }))
  }
}
