internal import Platform
internal import Glibc
internal import ProgramKit

/// A full-screen terminal session on the alternate screen.
///
/// Input is unbuffered and not echoed; Ctrl-C arrives as a key.
struct Terminal: Sendable {
  /// `q`, Ctrl-C and Ctrl-D.
  static let quitKeys: [UInt8] = [UInt8(ascii: "q"), UInt8(ascii: "Q"), 3, 4]

  private let console: Console
  /// The original terminal attributes; `nil` if the input is not a terminal.
  private let savedMode: termios?

  /// Takes over the screen; `nil` if the output is not a terminal, or a dumb one.
  init?(_ console: Console) {
    guard console.isTerminal, Environment.value("TERM") ?? "dumb" != "dumb" else { return nil }
    self.console = console
    var settings = termios()
    if isatty(STDIN_FILENO) == 1, tcgetattr(STDIN_FILENO, &settings) == 0 {
      savedMode = settings
      settings.c_lflag &= ~tcflag_t(ICANON | ECHO | ISIG)
      tcsetattr(STDIN_FILENO, TCSANOW, &settings)
    } else {
      savedMode = nil
    }
    // Switches to the alternate screen and hides the cursor.
    console.write("\u{1B}[?1049h\u{1B}[?25l")
  }

  /// Restores the screen and the terminal attributes.
  func restore() {
    console.write("\u{1B}[?25h\u{1B}[?1049l")
    if var savedMode { tcsetattr(STDIN_FILENO, TCSANOW, &savedMode) }
  }

  /// The window size; 80 by 24 if unknown.
  var size: (columns: Int, rows: Int) {
    var size = winsize()
    guard ioctl(STDOUT_FILENO, UInt(TIOCGWINSZ), &size) == 0, size.ws_col > 0, size.ws_row > 0
    else { return (80, 24) }
    return (Int(size.ws_col), Int(size.ws_row))
  }

  /// Replaces the screen's contents with `lines`.
  func show(_ lines: [String]) {
    let (columns, rows) = size
    let text = lines.prefix(rows).map { ScreenText.truncated($0, to: columns) + "\u{1B}[K" }
    // A single write, so that a remote terminal never shows a partial frame.
    console.write("\u{1B}[H" + text.joined(separator: "\r\n") + "\u{1B}[J")
  }

  /// Returns the next key; `nil` on timeout.
  func key(milliseconds: Int) -> UInt8? {
    guard savedMode != nil else {
      poll(nil, 0, Int32(clamping: milliseconds))
      return nil
    }
    var entry = pollfd(fd: STDIN_FILENO, events: Int16(POLLIN), revents: 0)
    guard poll(&entry, 1, Int32(clamping: milliseconds)) > 0 else { return nil }
    var key: UInt8 = 0
    // End of input from a closed terminal also quits.
    return read(STDIN_FILENO, &key, 1) == 1 ? key : Terminal.quitKeys.last
  }
}
