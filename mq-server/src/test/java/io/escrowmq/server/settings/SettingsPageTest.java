package io.escrowmq.server.settings;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.server.FragileStorageProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Writes the page with {@code -Descrowmq.docs.update=true}, else compares it with the code. */
final class SettingsPageTest {

  private static final Path PAGE = Path.of("..", "docs", "reference", "settings.md");

  private static final String INTRODUCTION =
      """
      # Settings

      <!-- Generated from EscrowSettings and the engines by SettingsPageTest; change those, not this page. -->

      Give a setting in one of these ways. If you use several, the first one in this table wins:

      | way | example |
      |---|---|
      | argument | `--escrowmq.data-dir=/var/lib/escrowmq`, or `./mq server --set data-dir=/var/lib/escrowmq` |
      | environment variable | `ESCROWMQ_DATA_DIR=/var/lib/escrowmq` |
      | file: `application.yaml` or `application.properties` in the working directory or its folder `config`, or the one that `./mq server --config FILE` names | `escrowmq.data-dir: /var/lib/escrowmq` |

      If a name below `escrowmq.` is not in the list, the server does not start, and suggests the most similar one. It ignores names below
      `escrowmq.client.`, which are for [applications](spring.md). In a file, any other key is refused too, unless it belongs to Spring Boot
      (`server.`, `spring.`, `logging.`, `management.`, `info.`, `debug`, `trace`), or a setting uses it through `${NAME}` or a YAML alias.
      A misspelt key of Spring Boot, such as `server.prot`, is refused, and any other unknown one causes a warning.
      If arguments repeat a setting, the last value wins; the values of a list are joined.

      Write durations like `500ms`, `6s`, `10m`, `1h30m` or `7d`, and sizes like `64KB`, `16MB` or `10GB`. A number without a unit is refused,
      except for 0. Letter case, and blanks around a value, do not matter.

      Files are in UTF-8, or in UTF-16 with a byte-order mark. A password or secret is taken as it is written, even if it contains `${...}`. Only if the whole value is
      `${NAME}`, it stands for another setting or an environment variable. The variables that Kubernetes sets for a Service called `escrowmq`
      (`ESCROWMQ_SERVICE_HOST`, `ESCROWMQ_PORT` and so on) are ignored.

      Settings with the same meaning and default share a row, so search for the full name.

      | setting | type | default | meaning |
      |---|---|---|---|
      """;

  private static final String FRAMEWORK =
      """

      These settings of Spring Boot are useful, too: `server.port` (default `8080`, 0 picks a free one) for REST API, health and metrics,
      `server.address` (default: `escrowmq.bind-address`), and `logging.level.io.escrowmq` (default `INFO`).
      """;

  @Test
  void thePageSaysWhatTheCodeDoes() throws IOException {
    String wanted = page();
    if (Boolean.getBoolean("escrowmq.docs.update")) {
      Files.createDirectories(PAGE.getParent());
      Files.writeString(PAGE, wanted);
    }
    assertThat(Files.readString(PAGE))
        .as("run this test with -Descrowmq.docs.update=true to write the page")
        .isEqualTo(wanted);
  }

  private static String page() {
    Map<List<String>, List<String>> keysByCells = new LinkedHashMap<>();
    for (SettingDescriptor it : FragileStorageProvider.settingsOfTheProduct()) {
      keysByCells
          .computeIfAbsent(
              List.of(it.type(), it.defaultText(), it.description()), _ -> new ArrayList<>())
          .add("`" + it.key() + "`");
    }
    StringBuilder page = new StringBuilder(INTRODUCTION);
    keysByCells.forEach((cells, keys) ->
        page.append("| " + String.join(", ", keys) + " | " + String.join(" | ", cells) + " |\n"));
    return page.append(FRAMEWORK).toString();
  }
}
