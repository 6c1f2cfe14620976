package io.escrowmq.protocol.remoting;

import io.escrowmq.protocol.remoting.WireClient.Received;
import io.escrowmq.protocol.remoting.wire.RequestCodes;
import io.escrowmq.protocol.remoting.wire.ResponseCodes;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.testkit.PermissionTable;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Sends each request as each kind of user, and compares the results with the permission table of
 * the manual. A request that is missing from the table fails the test.
 */
final class RightsTableTest {
  private static final int NO_PERMISSION = 16;
  private static final Path PAGE = Path.of("..", "..", "docs", "reference", "rights.md");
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
    PermissionTable table = new PermissionTable(PermissionTable.PROTOCOL_USERS);
    try (ServerFixture fixture = new ServerFixture(Map.of(), broker());
        WireClient client = fixture.client()) {
      for (Field code : RequestCodes.class.getFields()) {
        String request = code.getInt(null) + " " + code.getName();
        responseCodes(client, code.getInt(null))
            .forEach(it -> table.add(request, it != NO_PERMISSION));
      }
    }
    table.check(PAGE, "RocketMQ clients and tools");
  }

  /** Returns each user's response code; empty for a code that only the server sends. */
  private static List<Integer> responseCodes(WireClient client, int code) throws IOException {
    List<Integer> codes = new ArrayList<>();
    byte[] body = EveryRequest.body(code);
    codes.add(client.call(code, about(client), body).code());
    for (Signed user : USERS) {
      Received answer = user.call(client, code, about(client), body);
      if (answer.code() == ResponseCodes.REQUEST_CODE_NOT_SUPPORTED) {
        return List.of();
      }
      codes.add(answer.code());
    }
    return codes;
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
}
