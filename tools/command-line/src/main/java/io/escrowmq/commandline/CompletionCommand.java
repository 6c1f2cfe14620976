package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ExitCode;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code mq completion}: prints the script with which a shell completes commands and options. */
@Command(
    name = "completion",
    description = {
      "Prints the shell completion script.",
      "Load the script with eval in ~/.bashrc or ~/.zshrc; see docs/operating/command-line.md."
    })
final class CompletionCommand implements Callable<Integer> {

  /**
   * The commands that the script {@code mq} handles itself. They are not in picocli's command tree,
   * so they are added for completion.
   */
  static final List<String> OF_SCRIPT = List.of("migrate", "version", "help");

  static final List<String> OF_SOURCE_TREE =
      List.of("demo", "test", "install", "package", "release", "bench");

  enum Shell {
    BASH,
    ZSH;

    /** Returns the lower-case name, which the completion script offers as a value. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  @Spec private CommandSpec command;

  @Parameters(paramLabel = "SHELL", description = "bash or zsh")
  private Shell shell = Shell.BASH;

  @Option(names = "--source-tree", hidden = true)
  private boolean sourceTree;

  @Override
  public Integer call() {
    CommandLine root = command.root().commandLine();
    root.addSubcommand("server", server());
    OF_SCRIPT.forEach(name -> root.addSubcommand(name, CommandSpec.create()));
    if (sourceTree) {
      OF_SOURCE_TREE.forEach(name -> root.addSubcommand(name, CommandSpec.create()));
    }
    String script = AutoComplete.bash("mq", root);
    command.commandLine().getOut().print(shell == Shell.ZSH ? forZsh(script) : script);
    return ExitCode.OK;
  }

  /**
   * Adapts the bash script for zsh, which runs it in bash emulation. Removes the two lines that
   * would change the user's shell options and aliases.
   */
  private static String forZsh(String script) {
    return script
        .replace("  setopt COMPLETE_ALIASES\n", "")
        .replace("  alias compopt=complete\n", "");
  }

  private static CommandSpec server() {
    return CommandSpec.create()
        .addOption(OptionSpec.builder("--config").paramLabel("FILE").type(Path.class).build())
        .addOption(OptionSpec.builder("--data").paramLabel("DIR").type(Path.class).build())
        .addOption(OptionSpec.builder("--dev").type(boolean.class).build())
        .addOption(OptionSpec.builder("--small").type(boolean.class).build())
        .addOption(OptionSpec.builder("--storage").paramLabel("TYPE").type(String.class).build())
        .addOption(OptionSpec.builder("--set").paramLabel("SETTING").type(String.class).build());
  }
}
