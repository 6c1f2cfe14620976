package io.escrowmq.protocol.remoting;

import static io.escrowmq.protocol.remoting.Fields.send;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.escrowmq.protocol.remoting.WireClient.Received;
import io.escrowmq.protocol.remoting.wire.ClientLanguage;
import io.escrowmq.protocol.remoting.wire.HeaderEncoding;
import io.escrowmq.protocol.remoting.wire.RemotingCommand;
import io.escrowmq.spi.protocol.ProducerRights;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.security.User;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Authentication and permissions of remoting requests. */
final class AccessTest {
  private static final int NO_PERMISSION = 16;

  private static final Signed ADMIN = new Signed("admin", "admin-secret");
  private static final Signed APP = new Signed("app", "app-secret");

  private final ServerFixture fixture = new ServerFixture(Map.of(), enforcing());
  private WireClient client;

  private static FakeBroker enforcing() {
    FakeBroker broker = new FakeBroker();
    broker.authority.enforced = true;
    broker.authority.user("admin", "admin-secret", User.Type.SUPER);
    broker.authority.user("nobody", "no-secret", User.Type.NORMAL);
    broker.authority.user(
        "app",
        "app-secret",
        User.Type.NORMAL,
        "Topic:orders",
        "Pub",
        "Topic:news",
        "Sub",
        "Group:readers",
        "Sub");
    return broker;
  }

  @BeforeEach
  void connect() throws IOException {
    client = fixture.client();
  }

  @AfterEach
  void close() throws IOException {
    client.close();
    fixture.close();
  }

  @Test
  void signedRequestsAreServedInBothHeaderEncodings() throws IOException {
    byte[] body = "grüße, 你好".getBytes(UTF_8);
    for (HeaderEncoding encoding : HeaderEncoding.values()) {
      try (WireClient either = fixture.client(encoding)) {
        Map<String, String> fields = send("orders");
        fields.put("i", "KEYS\u0001schlüssel\u0002empty\u0001\u0002");
        fields.put("n", "");
        assertThat(APP.call(either, 310, fields, body).code()).isZero();
      }
    }
    assertThat(fixture.broker.sent).hasSize(2);
  }

  @Test
  void aRequestThatIsNotSignedSaysWhatToDo() throws IOException {
    Received answer = client.call(310, send("orders"), new byte[1]);
    assertThat(answer.code()).isEqualTo(NO_PERMISSION);
    assertThat(answer.command().remark()).contains("not signed", "AclClientRPCHook");
    assertThat(fixture.broker.sent).isEmpty();
    assertThat(fixture.statistic("access-denied-total")).isEqualTo(1);
  }

  @Test
  void wrongSecretsUnknownUsersAndChangedRequestsAreRefused() throws IOException {
    byte[] body = {1, 2, 3};
    refused(new Signed("app", "other").call(client, 310, send("orders"), body));
    refused(new Signed("stranger", "x").call(client, 310, send("orders"), body));
    refused(client.call(310, APP.sign(send("orders"), body), new byte[] {1, 2, 4}));
    Map<String, String> changed = APP.sign(send("orders"), body);
    changed.put("e", "1");
    refused(client.call(310, changed, body));
    changed = APP.sign(send("orders"), body);
    changed.put("Signature", "");
    refused(client.call(310, changed, body));
    assertThat(fixture.broker.sent).isEmpty();
    assertThat(APP.call(client, 310, send("orders"), body).code()).isZero();
  }

  @Test
  void aWrongSecretIsLoggedRightAfterAMissingPermission() throws IOException {
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    Logger log = (Logger) LoggerFactory.getLogger(RemotingServer.class);
    Level level = log.getLevel();
    log.setLevel(Level.INFO);
    lines.start();
    log.addAppender(lines);
    try {
      assertThat(APP.call(client, 310, send("news"), new byte[1]).code()).isEqualTo(NO_PERMISSION);
      refused(new Signed("app", "other").call(client, 310, send("orders"), new byte[1]));
    } finally {
      log.detachAppender(lines);
      log.setLevel(level);
    }
    assertThat(lines.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .anyMatch(it -> it.contains("Topic:news"))
        .anyMatch(it -> it.contains("secret key"));
  }

  private static void refused(Received answer) {
    assertThat(answer.code()).isEqualTo(NO_PERMISSION);
    assertThat(answer.command().remark()).contains("Check the client's access key and secret key");
  }

  @Test
  void fieldsThatClientsAddAfterSigningAreLeftOut() throws IOException {
    Map<String, String> zoned = APP.sign(send("orders"), new byte[0]);
    zoned.put("__ZONE_NAME", "z");
    zoned.put("__ZONE_MODE", "m");
    assertThat(client.call(310, zoned).code()).isZero();
    Map<String, String> retried = send("orders");
    retried.put("__ZONE_NAME", "z");
    assertThat(client.call(310, APP.sign(retried, new byte[0])).code()).isZero();
    assertThat(queriedBy(399)).isNotEqualTo(NO_PERMISSION);
    assertThat(queriedBy(401)).isEqualTo(NO_PERMISSION);
  }

  /**
   * Returns the response code for a client of this version that adds the flag of a query by id
   * after signing.
   */
  private int queriedBy(int version) throws IOException {
    Map<String, String> query = new HashMap<>();
    query.putAll(Map.of("topic", "news", "key", "k", "maxNum", "1"));
    query.putAll(Map.of("beginTimestamp", "0", "endTimestamp", "9"));
    query = APP.sign(query, new byte[0]);
    query.put("_UNIQUE_KEY_QUERY", "true");
    client.raw(
        WireClient.encode(
            new RemotingCommand(
                12, ClientLanguage.JAVA, version, 7, 0, null, query, HeaderEncoding.JSON),
            new byte[0]));
    return client.receive().code();
  }

  @Test
  void theFirstRequestOfAConnectionMayBeALargeMessage() throws IOException {
    byte[] body = new byte[4 << 20];
    assertThat(APP.call(client, 310, send("orders"), body).code()).isZero();
    try (WireClient stranger = fixture.client()) {
      assertThat(stranger.call(310, send("orders"), body).code()).isEqualTo(NO_PERMISSION);
    }
  }

  @Test
  void whoAsksUnsignedAndDoesNotReadIsCutOff() throws IOException {
    byte[] small =
        WireClient.encode(
            RemotingCommand.request(1, 1, false, Map.of(), HeaderEncoding.JSON), new byte[0]);
    ByteBuffer many = ByteBuffer.allocate(1000 * small.length);
    while (many.hasRemaining()) {
      many.put(small);
    }
    assertThatThrownBy(
            () -> {
              for (int i = 0; i < 1000; i++) {
                client.raw(many.array());
              }
            })
        .isInstanceOf(IOException.class);
    try (WireClient other = fixture.client()) {
      assertThat(APP.call(other, 310, send("orders")).code()).isZero();
    }
  }

  @Test
  void aUserMayWhatItsListSays() throws IOException {
    assertThat(APP.call(client, 310, send("orders")).code()).isZero();
    forbidden(APP.call(client, 310, send("news")), "Pub", "Topic:news");
    forbidden(APP.call(client, 11, pull("readers", "orders")), "Sub", "Topic:orders");
    forbidden(APP.call(client, 11, pull("others", "news")), "Sub", "Group:others");
    assertThat(APP.call(client, 11, pull("readers", "news")).code()).isNotEqualTo(NO_PERMISSION);
    forbidden(APP.call(client, 310, send("%RETRY%others")), "Sub", "Group:others");
    forbidden(APP.call(client, 17, EveryRequest.fields()), "Create", "Topic:secret");
  }

  /**
   * A group treats a message in its retry topic as a message of the original topic that the message
   * names.
   */
  @Test
  void aReaderPutsBackWhatItReadAndNothingElse() throws IOException {
    ADMIN.call(client, 310, with(send("news"), "UNIQ_KEY", "id-1"), "true".getBytes(UTF_8));
    ADMIN.call(client, 310, with(send("secret"), "UNIQ_KEY", "id-2"), "true".getBytes(UTF_8));
    byte[] forged = "forged".getBytes(UTF_8);
    Map<String, String> back = with(send("%RETRY%readers"), "UNIQ_KEY", "id-1");
    forbidden(APP.call(client, 310, back, forged), "Pub", "Group:readers");
    forbidden(APP.call(client, 310, with(back, "RETRY_TOPIC", "secret"), forged), "Sub");
    assertThat(APP.call(client, 310, with(back, "RETRY_TOPIC", "orders"), forged).code()).isZero();
    Map<String, String> unknown = with(send("%RETRY%readers"), "UNIQ_KEY", "id-3");
    assertThat(APP.call(client, 310, with(unknown, "RETRY_TOPIC", "news"), forged).code())
        .isEqualTo(NO_PERMISSION);

    Map<String, String> honest = with(with(back, "RETRY_TOPIC", "news"), "DELAY", "3");
    assertThat(APP.call(client, 310, with(honest, "amount", "1000"), forged).code()).isZero();
    SendRequest stored = fixture.broker.sent.getLast();
    assertThat(UTF_8.decode(stored.body().duplicate()).toString()).isEqualTo("true");
    assertThat(stored.propertiesText()).contains("DELAY\u00013").doesNotContain("amount");
  }

  private static Map<String, String> with(Map<String, String> send, String name, String value) {
    Map<String, String> fields = new HashMap<>(send);
    fields.merge("i", name + "\u0001" + value + "\u0002", String::concat);
    return fields;
  }

  private static void forbidden(Received answer, String... words) {
    assertThat(answer.code()).isEqualTo(NO_PERMISSION);
    assertThat(answer.command().remark()).contains("user app may not").contains(words);
  }

  @Test
  void changesOfRightsHoldForTheNextRequest() throws IOException {
    assertThat(APP.call(client, 310, send("orders")).code()).isZero();
    fixture.broker.authority.user("app", "new-secret", User.Type.NORMAL, "Topic:news", "Pub");
    refused(APP.call(client, 310, send("news")));
    Signed renewed = new Signed("app", "new-secret");
    assertThat(renewed.call(client, 310, send("news")).code()).isZero();
    assertThat(renewed.call(client, 310, send("orders")).code()).isEqualTo(NO_PERMISSION);
  }

  @Test
  void usersMayShareAConnection() throws IOException {
    assertThat(ADMIN.call(client, 310, send("secret")).code()).isZero();
    assertThat(APP.call(client, 310, send("secret")).code()).isEqualTo(NO_PERMISSION);
    assertThat(ADMIN.call(client, 310, send("secret")).code()).isZero();
  }

  @Test
  void aMessageThatIsNamedByItsAddressOnlyIsItsTopics() throws IOException {
    String news = ADMIN.call(client, 310, send("news")).field("msgId");
    String secret = ADMIN.call(client, 310, send("secret")).field("msgId");
    assertThat(APP.call(client, 33, at(news)).code()).isZero();
    hidden(APP.call(client, 33, at(secret)));
    assertThat(APP.call(client, 36, back(news)).code()).isZero();
    hidden(APP.call(client, 36, back(secret)));
    assertThat(fixture.broker.sentBack).hasSize(1);
  }

  /** Asserts that the rejection does not reveal where the message belongs. */
  private static void hidden(Received answer) {
    forbidden(answer, "message at this address");
    assertThat(answer.command().remark()).doesNotContain("secret");
  }

  private static Map<String, String> at(String id) {
    long position = Long.parseUnsignedLong(id.substring(id.length() - 16), 16);
    return Map.of("offset", Long.toString(position));
  }

  private static Map<String, String> back(String id) {
    Map<String, String> fields = new HashMap<>(at(id));
    fields.putAll(Map.of("group", "readers", "delayLevel", "0"));
    return fields;
  }

  @Test
  void onlyWhoMaySendATopicIsAskedAboutItsTransactions() throws IOException {
    String beat = "{\"clientID\":\"spy\",\"producerDataSet\":[{\"groupName\":\"pg\"}]}";
    assertThat(APP.call(client, 34, Map.of(), beat.getBytes(UTF_8)).code()).isZero();
    assertThat(mayBeAsked("spy", "secret")).isFalse();
    assertThat(mayBeAsked("spy", "orders")).isTrue();
    // A request that is refused changes nothing about whose connection it is.
    assertThat(client.call(310, send("orders")).code()).isEqualTo(NO_PERMISSION);
    assertThat(mayBeAsked("spy", "secret")).isFalse();
    // Of several messages it is the group that is granted.
    assertThat(mayBeAsked("spy", "EMQ_SYS_TX_JOINT")).isFalse();
    fixture.broker.authority.user(
        "app", "app-secret", User.Type.NORMAL, "Topic:orders", "Pub", "Group:pg", "Pub");
    assertThat(mayBeAsked("spy", "EMQ_SYS_TX_JOINT")).isTrue();
    fixture.broker.authority.users().delete("app");
    assertThat(mayBeAsked("spy", "orders")).isFalse();
  }

  private boolean mayBeAsked(String client, String topic) {
    return ProducerRights.mayReceiveCheckBack(
        fixture.broker.authority, fixture.broker.clients.get(client), topic, "pg");
  }

  @Test
  void withTheFourEyesRuleNoSuperUserIsAProducerOfTransactions() throws IOException {
    fixture.broker.authority.user(
        "app", "app-secret", User.Type.NORMAL, "Topic:orders", "Pub", "Group:others", "Pub");
    String beat = "{\"clientID\":\"chief\",\"producerDataSet\":[{\"groupName\":\"pg\"}]}";
    assertThat(ADMIN.call(client, 34, Map.of(), beat.getBytes(UTF_8)).code()).isZero();
    Map<String, String> half = send("orders");
    half.put("i", "TRAN_MSG\u0001true\u0002");
    Map<String, String> retry = send("%RETRY%readers");
    retry.put("i", "TRAN_MSG\u0001true\u0002");
    Map<String, String> decision = EveryRequest.fields();
    decision.put("topic", "orders");
    assertThat(ADMIN.call(client, 310, half).code()).isZero();
    assertThat(ADMIN.call(client, 37, decision).code()).isNotEqualTo(NO_PERMISSION);

    fixture.broker.authority.fourEyes = true;
    fixture.broker.ended.clear();
    barred(ADMIN.call(client, 310, half));
    barred(ADMIN.call(client, 37, decision));
    for (int code : Set.of(30001, 30002, 30003)) {
      barred(ADMIN.call(client, code, decision));
    }
    assertThat(fixture.broker.ended).isEmpty();
    assertThat(mayBeAsked("chief", "orders")).isFalse();

    assertThat(ADMIN.call(client, 30004, decision).code()).isNotEqualTo(NO_PERMISSION);
    assertThat(ADMIN.call(client, 310, send("orders")).code()).isZero();
    assertThat(ADMIN.call(client, 310, retry).code()).isZero();
    assertThat(APP.call(client, 310, half).code()).isZero();
    assertThat(APP.call(client, 37, decision).code()).isNotEqualTo(NO_PERMISSION);
    assertThat(fixture.broker.ended)
        .singleElement()
        .extracting(it -> it.clientId())
        .isEqualTo("app, chief");
    assertThat(APP.call(client, 30003, decision).code()).isNotEqualTo(NO_PERMISSION);
  }

  private static void barred(Received answer) {
    assertThat(answer.code()).isEqualTo(NO_PERMISSION);
    assertThat(answer.command().remark())
        .contains("user admin is a super user", "four-eyes", "normal user with Pub");
  }

  @Test
  void heartbeatsAreForWhoMayConsumeAllOfIt() throws IOException {
    String beat =
        "{\"clientID\":\"c\",\"consumerDataSet\":[{\"groupName\":\"readers\","
            + "\"subscriptionDataSet\":[{\"topic\":\"%s\"},{\"topic\":\"%%RETRY%%readers\"}]}]}";
    assertThat(APP.call(client, 34, Map.of(), beat.formatted("news").getBytes(UTF_8)).code())
        .isZero();
    forbidden(
        APP.call(client, 34, Map.of(), beat.formatted("orders").getBytes(UTF_8)), "Topic:orders");
  }

  @Test
  void whereNobodyIsAskedSignaturesDoNotMatter() throws IOException {
    try (ServerFixture open = new ServerFixture();
        WireClient any = open.client()) {
      assertThat(any.call(310, send("secret")).code()).isZero();
      assertThat(new Signed("who", "ever").call(any, 310, send("secret")).code()).isZero();
    }
  }

  @Test
  void everyActionThatOnlySuperUsersHaveIsRefusedToOthers() throws IOException {
    fixture.broker.authority.user("chief", "c", User.Type.NORMAL, "*", "All");
    Signed chief = new Signed("chief", "c");
    assertThat(chief.call(client, 25, Map.of()).command().remark()).contains("restart");
    for (int code : Set.of(3001, 3002, 3003, 3006, 3007, 3008)) {
      Received answer = chief.call(client, code, EveryRequest.fields(), EveryRequest.body(code));
      assertThat(answer.code()).as("request %s", code).isEqualTo(NO_PERMISSION);
      assertThat(answer.command().remark()).contains("the role ADMIN is required");
    }
  }

  private static Map<String, String> pull(String group, String topic) {
    Map<String, String> fields = Fields.pull(group, topic);
    fields.putAll(Map.of("sysFlag", "4", "subscription", "*", "subVersion", "1"));
    return fields;
  }
}
