package io.escrowmq.server.rest.openapi;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

/**
 * Compares the committed {@code openapi.json}, which servers serve as it is, with the description
 * generated from the controllers. After a change of a controller or its Javadoc, copy {@code
 * target/openapi.json} over the committed file.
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
    if (Boolean.getBoolean("escrowmq.docs.update")) {
      Files.writeString(FILE, now);
    }
    assertThat(Files.exists(FILE) ? Files.readString(FILE) : "")
        .as("run this test with -Descrowmq.docs.update=true to write %s", FILE)
        .isEqualTo(now);
  }
}
