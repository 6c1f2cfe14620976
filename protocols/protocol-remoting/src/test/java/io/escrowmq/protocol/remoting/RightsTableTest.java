package io.escrowmq.protocol.remoting;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.protocol.remoting.WireClient.Received;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.security.User;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/**
 * Sends each request as each kind of user, and compares the results with the permission table of
 * the manual. A request that is missing from the table fails the test.
 */
final class RightsTableTest {
  private static final int NO_PERMISSION = 16;
  private static final Path PAGE = Path.of("..", "..", "docs", "operating", "rights.md");
  private static final String SUBSCRIBER = "sub";
  private static final String PUBLISHER = "pub";
  private static final String OWNER = "owner";

  private static final Signed ADMIN = new Signed("admin", "admin");

  /** In the order of the table's columns, after the one without a signature. */
  private static final List<Signed> USERS =
      List.of(
          new Signed("none", "none"),
          new Signed(SUBSCRIBER, SUBSCRIBER),
          new Signed(PUBLISHER, PUBLISHER),
          new Signed(OWNER, OWNER),
          ADMIN);

  private static FakeBroker broker() {
    FakeBroker broker = new FakeBroker();
    String topic = "Topic:" + EveryRequest.TOPIC;
    String group = "Group:" + EveryRequest.GROUP;
    broker.authority.enforced = true;
    broker.authority.user("admin", "admin", User.Type.SUPER);
    broker.authority.user("none", "none", User.Type.NORMAL);
    broker.authority.user(SUBSCRIBER, SUBSCRIBER, User.Type.NORMAL, topic, "Sub", group, "Sub");
    broker.authority.user(PUBLISHER, PUBLISHER, User.Type.NORMAL, topic, "Pub", group, "Pub");
    broker.authority.user(OWNER, OWNER, User.Type.NORMAL, topic, "All", group, "All");
    return broker;
  }

  @Test
  void everyRequestIsAnsweredAsTheTableSays() throws Exception {
    List<String> rows = new ArrayList<>();
    try (ServerFixture fixture = new ServerFixture(Map.of(), broker());
        WireClient client = fixture.client()) {
      for (Field code : RequestCodes.class.getFields()) {
        row(client, code.getInt(null), code.getName()).ifPresent(rows::add);
      }
    }
    Path actual = Path.of("target", "rights-remoting.md");
    Files.write(actual, rows);
    assertThat(Files.readAllLines(PAGE).stream().filter(line -> line.matches("\\| \\d+ .*")))
        .as("the rows of %s; those of this server are in %s", PAGE, actual.toAbsolutePath())
        .containsExactlyElementsOf(rows);
  }

  /** Returns the table row of a request; empty for a code that only the server sends. */
  private static Optional<String> row(WireClient client, int code, String name) throws IOException {
    StringBuilder row = new StringBuilder("| " + code + " " + name + " |");
    byte[] body = EveryRequest.body(code);
    row.append(cell(client.call(code, about(client), body)));
    for (Signed user : USERS) {
      Received answer = user.call(client, code, about(client), body);
      if (answer.code() == ResponseCodes.REQUEST_CODE_NOT_SUPPORTED) {
        return Optional.empty();
      }
      row.append(cell(answer));
    }
    return Optional.of(row.toString());
  }

  /**
   * Returns header fields that refer to an existing message, for requests that name a message by
   * its position.
   */
  private static Map<String, String> about(WireClient client) throws IOException {
    Map<String, String> fields = new HashMap<>(EveryRequest.fields());
    String id = ADMIN.call(client, RequestCodes.SEND_MESSAGE_V2, fields).field("msgId");
    String position = Long.toString(Long.parseUnsignedLong(id.substring(id.length() - 16), 16));
    fields.put("offset", position);
    fields.put("commitLogOffset", position);
    return fields;
  }

  private static String cell(Received answer) {
    return answer.code() == NO_PERMISSION ? " |" : " yes |";
  }
}
