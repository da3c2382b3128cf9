import AgentAPI
import CommandLineTool
import Glibc
import NodeRuntime
import ProgramKit

let tool = Tool.standard(openAPI: { AgentAPI.openAPI }) { NodeProgram.run(configuration: $0) }
exit(tool.run(Array(CommandLine.arguments.dropFirst()), console: .standard()))
