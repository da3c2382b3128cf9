import AgentAPI
import CommandLineTool
import ProgramKit

extension Tool {
  static func standard(runNode: @escaping NodeProgram) -> Tool {
    standard(openAPI: { AgentAPI.openAPI }, runNode: runNode)
  }
}
