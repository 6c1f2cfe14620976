package io.escrowmq.server.rest.openapi;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/**
 * The description of the REST API that servers give is a file, so that none has to make it. It is
 * compared with the controllers: whoever changes them, or their Javadoc, copies the new one.
 */
final class OpenApiTest {

  private static final Path FILE =
      Path.of("..", "mq-server", "src", "main", "resources", "openapi.json");

  @Test
  void theFileSaysWhatTheControllersDo() throws Exception {
    String now =
        new JsonMapper()
                .writerWithDefaultPrettyPrinter()
                .writeValueAsString(ApiDescription.document())
            + "\n";
    Path actual = Path.of("target", "openapi.json");
    Files.writeString(actual, now);
    assertThat(Files.exists(FILE) ? Files.readString(FILE) : "")
        .as("%s is out of date: copy %s over it", FILE, actual)
        .isEqualTo(now);
  }
}
