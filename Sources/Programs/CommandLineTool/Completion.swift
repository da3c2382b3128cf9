internal import ProgramKit

/// Scripts that let shells complete commands and options.
enum Completion {
  /// The shells that have a script.
  static let shells = ["bash", "zsh", "fish"]

  /// Returns the command that prints a completion script for the given commands.
  static func command(for commands: [Subcommand]) -> Subcommand {
    Subcommand(
      "completion", group: .program, summary: "Print a shell completion script",
      usage: shells.joined(separator: "|"), positionalMax: 1,
      examples: [
        Subcommand.Example(
          "completion bash > ~/.local/share/bash-completion/completions/swarmoracle",
          "install for bash"),
        Subcommand.Example("completion fish | source", "enable in the current fish session"),
      ]
    ) { arguments, console in
      let shell = try arguments.argument(0, "the shell")
      let entries = commands.map { ($0.name, $0.summary, $0.allOptions) }
      switch shell {
      case "bash": console.write(bash(entries))
      case "zsh": console.write(zsh(entries))
      case "fish": console.write(fish(entries))
      default:
        throw UsageError("unsupported shell '\(shell)': expected \(shells.joined(separator: ", "))")
      }
      return ExitStatus.success
    }
  }

  typealias Entries = [(name: String, summary: String, options: [Option])]

  /// Returns the subcommands of `prefix`, or the top-level commands if it is empty.
  private static func subcommands(_ prefix: String, in entries: Entries) -> [String] {
    var result: [String] = []
    for entry in entries {
      let parts = entry.name.split(separator: " ").map(String.init)
      let candidate =
        prefix.isEmpty ? parts[0] : parts.count == 2 && parts[0] == prefix ? parts[1] : nil
      if let candidate, !result.contains(candidate) { result.append(candidate) }
    }
    return result
  }

  private static func cases(_ entries: Entries) -> String {
    var lines = ""
    for first in subcommands("", in: entries) {
      let second = subcommands(first, in: entries)
      if !second.isEmpty {
        lines += "    \"\(first)\") words=\"\(second.joined(separator: " "))\" ;;\n"
      }
    }
    for entry in entries {
      var list = entry.options.map { "--\($0.name)" }
      if entry.name == "completion" { list = shells + list }
      lines += "    \"\(entry.name)\") words=\"\(list.joined(separator: " "))\" ;;\n"
    }
    return lines
  }

  private static func bash(_ entries: Entries) -> String {
    """
    _swarmoracle() {
      local current="${COMP_WORDS[COMP_CWORD]}" first="${COMP_WORDS[1]}" second="${COMP_WORDS[2]}"
      local words="\(subcommands("", in: entries).joined(separator: " "))" key=""
      if (( COMP_CWORD == 2 )); then key="$first"; fi
      if (( COMP_CWORD > 2 )); then key="$first"; [[ "$second" != -* ]] && key="$first $second"; fi
      case "$key" in
    \(cases(entries))  esac
      COMPREPLY=( $(compgen -W "$words" -- "$current") )
      [[ ${#COMPREPLY[@]} -eq 0 ]] && COMPREPLY=( $(compgen -f -- "$current") )
    }
    complete -o filenames -F _swarmoracle swarmoracle

    """
  }

  private static func zsh(_ entries: Entries) -> String {
    """
    #compdef swarmoracle
    autoload -U +X bashcompinit && bashcompinit
    \(bash(entries))
    """
  }

  private static func fish(_ entries: Entries) -> String {
    var text = "complete -c swarmoracle -f\n"
    let quote = { (text: String) in
      text.replacing("\\", with: "\\\\").replacing("'", with: "\\'")
    }
    for first in subcommands("", in: entries) {
      let summary = entries.first { $0.name == first }?.summary ?? "\(first) …"
      text +=
        "complete -c swarmoracle -n __fish_use_subcommand -a \(first) -d '\(quote(summary))'\n"
    }
    for entry in entries {
      let parts = entry.name.split(separator: " ")
      let conditions = parts.map { "__fish_seen_subcommand_from \($0)" }.joined(separator: "; and ")
      if parts.count == 2 {
        let condition = "__fish_seen_subcommand_from \(parts[0])"
        text +=
          "complete -c swarmoracle -n '\(condition)' -a \(parts[1]) -d '\(quote(entry.summary))'\n"
      }
      for option in entry.options {
        let letter = option.letter.map { " -s \($0)" } ?? ""
        let value = option.placeholder == nil ? "" : " -r -F"
        text +=
          "complete -c swarmoracle -n '\(conditions)' -l \(option.name)\(letter)\(value)"
          + " -d '\(quote(option.summary))'\n"
      }
    }
    return text
  }
}
