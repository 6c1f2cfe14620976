package io.escrowmq.commandline.rest;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.commandline.common.CommandEnvironment;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CredentialsTest {

  private static final String SERVER = "https://mq.invalid:8080";

  @TempDir private Path folder;

  private static CommandEnvironment with(Map<String, String> variables) {
    return new CommandEnvironment(
        InputStream.nullInputStream(), OutputStream.nullOutputStream(), Set.of(), variables);
  }

  private String headerOfFile(String text, Charset charset) throws IOException {
    Path file = Files.writeString(folder.resolve("token"), text, charset);
    return new TokenOption().header(with(Map.of("MQ_TOKEN_FILE", file.toString()))).orElseThrow();
  }

  @Test
  void aTokenFileOfAnyEditorGivesTheSameHeader() throws IOException {
    for (Charset charset : List.of(UTF_8, UTF_16, Charset.forName("x-UTF-16LE-BOM"))) {
      for (String text : List.of("a.b-c.d_e", "\uFEFF\r\n a.b-c.d_e\r\n\r\n", "Bearer a.b-c.d_e")) {
        assertThat(headerOfFile(text, charset)).isEqualTo("Bearer a.b-c.d_e");
      }
    }
  }

  @Test
  void otherContentIsRefusedWithoutBeingShown() {
    for (String text :
        List.of("", "{\"access_token\":\"xyz\"}", "xyz\nxyz", "xyz".repeat(50_000))) {
      assertThatThrownBy(() -> headerOfFile(text, UTF_8))
          .hasMessageMatching(".*(is empty|other than one token|larger than).*")
          .hasMessageNotContaining("xyz");
    }
  }

  @Test
  void twoKindsOfCredentialsAreRefused() {
    var environment = with(Map.of("MQ_TOKEN", "t", "MQ_USER", "ann"));
    assertThatThrownBy(() -> new TokenOption().header(environment))
        .hasMessageContaining("MQ_TOKEN and MQ_USER");
  }

  @Test
  void aSessionIsSentOnlyToItsServer() {
    var sessions = new SavedSessions(with(Map.of("XDG_STATE_HOME", folder.toString())));
    sessions.save(SERVER, new SavedSessions.Session("id", "csrf"));
    assertThat(sessions.find(SERVER).orElseThrow().headers())
        .isEqualTo(Map.of("Cookie", "escrowmq_session=id", "X-CSRF-Token", "csrf"));
    assertThat(sessions.find("http://mq.invalid:8080")).isEmpty();
  }
}
