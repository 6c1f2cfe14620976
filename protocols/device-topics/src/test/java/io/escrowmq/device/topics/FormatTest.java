package io.escrowmq.device.topics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.device.topics.messages.DeviceMessage;
import io.escrowmq.device.topics.messages.DeviceMessageCodec;
import io.escrowmq.device.topics.messages.MessageStamp;
import io.escrowmq.device.topics.messages.PublishProperties;
import io.escrowmq.device.topics.messages.PublishedMessage;
import io.escrowmq.device.topics.messages.TopicFilter;
import io.escrowmq.device.topics.rows.ReaderRow;
import io.escrowmq.device.topics.rows.SessionKey;
import io.escrowmq.device.topics.rows.SessionRow;
import io.escrowmq.device.topics.rows.WillRow;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.protocol.security.Acl;
import io.escrowmq.spi.protocol.security.Principal;
import io.escrowmq.spi.protocol.security.Secret;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBuilder;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * The stored formats that docs/internals/formats/devices.md describes. Existing stores contain
 * these bytes, so they must never change.
 */
final class FormatTest {

  private static final PublishProperties EXTRAS =
      new PublishProperties(
          60,
          true,
          "t",
          "r",
          Bytes.utf8("c"),
          List.of(
              new PublishProperties.Property("n", "1"), new PublishProperties.Property("n", "2")));
  private static final DeviceMessage MESSAGE =
      new DeviceMessage("a/b", ByteBuffer.wrap(new byte[] {7}), 1, true, EXTRAS);
  private static final String ENVELOPE =
      "0000003c 000174 000172 000163 00000002 00016e 000131 00016e 000132";
  private static final QueueId QUEUE = new QueueId("a", 2);

  private static Bytes hex(String text) {
    return Bytes.wrap(HexFormat.of().parseHex(text.replaceAll("\\s", "")));
  }

  @Test
  void session() {
    SessionRow row =
        new SessionRow(
            1,
            3600,
            5,
            "h",
            List.of(
                new SessionRow.StoredSubscription(
                    new TopicFilter("a/#", 2, true, true, 9), Map.of(QUEUE, 8L), "a/b", 4)),
            Map.of(new QueueId("a", 0), 3L),
            Map.of(QUEUE, 7L),
            List.of(
                new SessionRow.StoredDelivery(
                    258, 2, false, true, List.of(), new SessionRow.InQueue(QUEUE, 6)),
                new SessionRow.StoredDelivery(
                    259, 1, true, false, List.of(9), new SessionRow.RetainedAt("a/b", 10))));
    Bytes bytes =
        hex(
            """
            01 0000000000000001 00000e10 0000000000000005 000168
            0001 0003612f23 1e 00000009 0003612f62 0000000000000004 00000001 000161 00000001 00000002 0000000000000008
            00000001 000161 00000001 00000000 0000000000000003
            00000001 000161 00000001 00000002 0000000000000007
            0002 0102 0a 0000 000161 00000002 0000000000000006
                 0103 15 0001 00000009 0003612f62 000000000000000a
            """);

    assertThat(row.value()).isEqualTo(bytes);
    assertThat(SessionRow.of(bytes)).isEqualTo(row);
  }

  @Test
  void keys() {
    SessionKey key = new SessionKey("u", "c");
    Bytes received = Bytes.wrap(key.childKey(-2).int16(258).toArray());

    assertThat(key.bytes()).isEqualTo(hex("75 00 63"));
    assertThat(received).isEqualTo(hex("75 00 63 00 fffffffffffffffe 0102"));
    assertThat(SessionKey.of(received)).isEqualTo(key);
    assertThat(Long.toHexString(key.publisherId())).isEqualTo("1bdd3f562c63fab3");
    assertThat(new TopicFilter("$share/g.h/a/+", 1, false, false, 0).group())
        .isEqualTo("g%2Eh-fdc3fcf4838b");
  }

  @Test
  void reader() {
    ReaderRow row = new ReaderRow(QUEUE, 7);

    assertThat(List.of(row.key(), row.value()))
        .containsExactly(hex("000161 00000002"), hex("01 0000000000000007"));
    assertThat(ReaderRow.of(row.key(), row.value())).isEqualTo(row);
  }

  @Test
  void will() {
    WillRow row = new WillRow(InetAddress.ofLiteral("10.0.0.7"), 9, 30, MESSAGE);
    Bytes bytes =
        hex(
            "01 00040a000007 0000000000000009 0000001e 0003612f62 000107 01 fd 0000000000000000"
                + ENVELOPE);

    assertThat(row.value()).isEqualTo(bytes);
    assertThat(WillRow.of(bytes)).isEqualTo(row);
  }

  @Test
  void loginOfAWill() {
    User user = new User("u", new Secret("secret"), User.Type.NORMAL, User.Status.ENABLED);
    Principal principal = new Principal(user, new Acl("u", List.of(), List.of()));

    assertThat(WillRow.credentialHashOf(principal, Bytes.utf8("key")))
        .isEqualTo(0x96DE09A0F8699191L);
  }

  @Test
  void aWillHoldsNothingOfTheConfiguredAdministratorsSecret() {
    User user = new User("u", new Secret("secret"), User.Type.SUPER, User.Status.ENABLED);
    Acl acl = new Acl("u", List.of(), List.of());
    Principal administrator = Principal.ofConfigured(user, acl);
    Bytes key = Bytes.utf8("key");
    InetAddress from = InetAddress.ofLiteral("10.0.0.7");

    assertThat(WillRow.credentialHashOf(administrator, key)).isZero();
    WillRow current = new WillRow(from, 0, 30, MESSAGE);
    assertThat(current.isRegisteredBy(administrator, key)).isTrue();
    assertThat(current.isRegisteredBy(new Principal(user, acl), key)).isFalse();
    WillRow released = new WillRow(from, 0x96DE09A0F8699191L, 30, MESSAGE);
    assertThat(released.isRegisteredBy(administrator, key)).isTrue();
  }

  @Test
  void message() {
    SendRequest request =
        DeviceMessageCodec.request(
            MESSAGE,
            new DeviceMessageCodec.Sender(3, StoredFormTest.ADDRESS, "c", "u"),
            new MessageStamp(4, 5, 6),
            0);

    Map<String, String> properties = MessageProperties.parse(request.propertiesText());
    assertThat(properties)
        .containsOnlyKeys(
            "n",
            "TAGS",
            "EMQ_DEVICE",
            "Content-Type",
            "mq-response-topic",
            "mq-reply-topic",
            "mq-correlation-data",
            "mq-client-id",
            "mq-user")
        .containsEntry("n", "2")
        .containsEntry("TAGS", "b");
    assertThat(Bytes.wrap(Base64.getDecoder().decode(properties.get("EMQ_DEVICE"))))
        .isEqualTo(
            hex(
                "01 fd 0000000000000003"
                    + ENVELOPE
                    + "0000000000000004 0000000000000005 0000000000000006"));
  }

  @Test
  void anEnvelopeWithoutAStampIsRead() {
    String envelope =
        Base64.getEncoder().encodeToString(hex("01 fd 0000000000000003" + ENVELOPE).toArray());
    Message stored =
        new MessageBuilder()
            .queue(QUEUE)
            .bornHost(StoredFormTest.ADDRESS)
            .storeHost(StoredFormTest.ADDRESS)
            .propertiesText(MessageProperties.format(Map.of("EMQ_DEVICE", envelope)))
            .body(new byte[] {7})
            .build();

    assertThat(DeviceMessageCodec.of(stored, "a/b"))
        .isEqualTo(new PublishedMessage(MESSAGE, 3, stored.bornTimeMs(), MessageStamp.NONE));
  }

  @Test
  void aStampCountsOnlyBesideTheClientIdThatTheServerSets() {
    Message sent = storedWith(propertiesOf("c"));
    assertThat(DeviceMessageCodec.sequenceOf(sent)).isEqualTo(4);
    assertThat(DeviceMessageCodec.of(sent, "a/b"))
        .isEqualTo(new PublishedMessage(MESSAGE, 3, 0, new MessageStamp(4, 5, 6)));

    String forwarded = PropertyNames.withoutSender(propertiesOf("c"));
    String fromCoap = propertiesOf("");
    for (Message other : List.of(storedWith(forwarded), storedWith(fromCoap))) {
      assertThat(DeviceMessageCodec.sequenceOf(other)).isZero();
      assertThat(DeviceMessageCodec.of(other, "a/b"))
          .isEqualTo(new PublishedMessage(MESSAGE, 0, 0, MessageStamp.NONE));
    }
  }

  private static String propertiesOf(String clientId) {
    return DeviceMessageCodec.request(
            MESSAGE,
            new DeviceMessageCodec.Sender(3, StoredFormTest.ADDRESS, clientId, "u"),
            new MessageStamp(4, 5, 6),
            0)
        .propertiesText();
  }

  private static Message storedWith(String properties) {
    return new MessageBuilder()
        .queue(QUEUE)
        .bornHost(StoredFormTest.ADDRESS)
        .storeHost(StoredFormTest.ADDRESS)
        .propertiesText(properties)
        .body(new byte[] {7})
        .build();
  }

  @Test
  void aNewerFormatIsRefused() {
    assertThatThrownBy(() -> SessionRow.of(hex("02"))).hasMessageContaining("newer server");
  }
}
