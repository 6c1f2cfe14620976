package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.node.plugin.InstalledProvider;
import io.escrowmq.node.plugin.ProviderRegistry;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code mq plugin}: the engines and protocols of this installation. */
@Command(
    name = "plugin",
    description = "Inspects the storage engines and protocols on this machine.")
final class PluginCommand extends ParentCommand {

  @Command(
      name = "list",
      description =
          "Loads the plug-ins as a server started here would, and prints all engines and"
              + " protocols. MQ_PLUGINS names another plug-in folder. Exit code 1 if a plug-in is broken.")
  int list(@Option(names = "--json", description = "Print JSON, for scripts") boolean json) {
    ProviderRegistry registry = ProviderRegistry.installed();
    List<InstalledProvider> providers =
        registry.all().stream()
            .sorted(
                Comparator.comparing(InstalledProvider::kind)
                    .thenComparing(InstalledProvider::name))
            .toList();
    Optional<String> folder = registry.folder().map(Path::toString);
    if (json) {
      ObjectNode result = new JsonMapper().createObjectNode().put("folder", folder.orElse(null));
      ArrayNode rows = result.putArray("providers");
      providers.forEach(it ->
          rows.addObject()
              .put("kind", it.kind().toString())
              .put("name", it.name())
              .put("jar", it.jar().map(Path::toString).orElse(null)));
      out().println(result.toPrettyString());
    } else {
      ConsoleTable table = new ConsoleTable("KIND", "NAME", "FROM");
      providers.forEach(it -> table.row(it.kind().toString(), it.name(), it.origin()));
      table.print(out());
      out().println("Plug-in folder: " + folder.orElse("none; see docs/operating/plugins.md"));
    }
    return ExitCode.OK;
  }
}
