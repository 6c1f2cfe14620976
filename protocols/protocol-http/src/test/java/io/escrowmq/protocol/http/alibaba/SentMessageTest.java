package io.escrowmq.protocol.http.alibaba;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.messages.PlainMessage;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.testkit.Seeds;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The XML of producers is either parsed correctly or rejected. */
final class SentMessageTest {

  private static final String HEAD = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>";

  private static AlibabaSendRequest read(String xml) {
    return AlibabaSendRequest.read("t", ByteBuffer.wrap(xml.getBytes(UTF_8)));
  }

  /** As messages are written for consumers. */
  private static ByteBuffer written(
      XmlMessageBody body, String tag, Map<String, String> properties) {
    Map<String, String> all = new TreeMap<>(properties);
    all.put(XmlMessageBody.ENCODING, body.base64() ? XmlMessageBody.BASE64 : "");
    XmlDocumentWriter xml = new XmlDocumentWriter("Message");
    xml.text("MessageBody", body.text());
    xml.text("MessageTag", tag);
    xml.text("Properties", AlibabaPropertyCodec.write(all));
    return ByteBuffer.wrap(xml.done());
  }

  private static String text(Random random) {
    StringBuilder text = new StringBuilder();
    for (int i = random.nextInt(30); i > 0; i--) {
      int character = random.nextInt(random.nextBoolean() ? 0x80 : 0x1FFFF);
      boolean half = Character.getType(character) == Character.SURROGATE;
      text.appendCodePoint(half ? 'x' : character);
    }
    return text.toString();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        // Java
        "<Message xmlns=\"http://mq.aliyuncs.com/doc/v1\"><MessageBody>1 &lt; 2&#13;&#10;"
            + "</MessageBody><MessageTag>eu</MessageTag>"
            + "<Properties>KEYS:o 1|__SHARDINGKEY:c|shop:7|</Properties></Message>",
        // Node.js
        "<Message xmlns=\"http://mq.aliyuncs.com/doc/v1/\"><MessageBody><![CDATA[1 < 2]]>&#13;&#10;"
            + "</MessageBody><MessageTag><![CDATA[eu]]></MessageTag>"
            + "<Properties><![CDATA[KEYS:o 1|__SHARDINGKEY:c|shop:7]]></Properties></Message>",
      })
  void theSdksMeanTheSame(String xml) {
    assertThat(read(HEAD + xml).message())
        .isEqualTo(
            new PlainMessage(
                "t",
                ByteBuffer.wrap("1 < 2\r\n".getBytes(UTF_8)),
                "eu",
                List.of("o 1"),
                "c",
                0,
                Map.of("shop", "7")));
  }

  @Test
  void aHalfMessageSaysWhenItsProducerIsAsked() {
    AlibabaSendRequest half =
        read(
            "<Message><MessageBody>hello</MessageBody>"
                + "<Properties>__TransCheckT:10|__STARTDELIVERTIME:4000000000000</Properties>"
                + "</Message>");
    assertThat(half.bodyMd5()).isEqualTo("5D41402ABC4B2A76B9719D911017C592");
    assertThat(half.message().deliverAtMs()).isEqualTo(4_000_000_000_000L);
    SendRequest request =
        half.request("c", new InetSocketAddress(InetAddress.getLoopbackAddress(), 1), 2);
    assertThat(request.producerGroup()).isEqualTo("HTTP_t");
    assertThat(MessageProperties.parse(request.propertiesText()))
        .containsEntry(MessageProperties.TRANSACTION, "true")
        .containsEntry(MessageProperties.CHECK_IMMUNITY_SECONDS, "10");
  }

  @Test
  void everyTextArrives() {
    Random random = new Random(Seeds.seed("SentMessageTest"));
    for (int i = 0; i < 1_000; i++) {
      String text = text(random);
      Map<String, String> properties = Map.of("p" + i, "größe " + random.nextInt(9));
      AlibabaSendRequest sent =
          AlibabaSendRequest.read("t", written(XmlMessageBody.of(text), "a&b", properties));
      assertThat(sent.message())
          .isEqualTo(
              PlainMessage.of("t", text.getBytes(UTF_8)).withTag("a&b").withProperties(properties));
    }
  }

  /** The JDK's XML parser counts references to predefined entities, and has a low limit. */
  @Test
  void aTextMayBeFullOfMarkup() {
    String text = "<".repeat(200_000);
    assertThat(
            AlibabaSendRequest.read("t", written(XmlMessageBody.of(text), "", Map.of())).message())
        .isEqualTo(PlainMessage.of("t", text.getBytes(UTF_8)));
  }

  /** A property that contains a separator would be parsed as different properties. */
  @Test
  void propertiesThatTheFormCannotHaveAreLeftOut() {
    Map<String, String> properties =
        new TreeMap<>(Map.of("a", "x|b:y", "c", "1", "d", "", "e:f", "2", "g", "\u0001"));
    assertThat(AlibabaPropertyCodec.write(properties)).isEqualTo("c:1");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "x",
        "<Message>",
        "<Messages/>",
        "<Message/>",
        "<Message>text</Message>",
        "<Message><MessageBody><b/></MessageBody></Message>",
        "<Message><MessageBody/><MessageBody/></Message>",
        "<Message><MessageBody/><Priority>1</Priority></Message>",
        "<Message><MessageBody/></Message><Message/>",
        "<Message><MessageBody>&unknown;</MessageBody></Message>",
        "<!DOCTYPE Message><Message><MessageBody/></Message>",
        "<!DOCTYPE Message [<!ENTITY a \"aa\"><!ENTITY b \"&a;&a;\">]>"
            + "<Message><MessageBody>&b;</MessageBody></Message>",
        "<!DOCTYPE Message [<!ENTITY a SYSTEM \"file:///dev/null\">]>"
            + "<Message><MessageBody>&a;</MessageBody></Message>",
        "<Message><MessageBody/><Properties>a</Properties></Message>",
        "<Message><MessageBody/><Properties>TRAN_MSG:true</Properties></Message>",
        "<Message><MessageBody/><Properties>__TransCheckT:soon</Properties></Message>",
        "<Message><MessageBody/><Properties>__TransCheckT:604801</Properties></Message>",
        "<Message><MessageBody/><Properties>__STARTDELIVERTIME:-1</Properties></Message>",
        "<Message><MessageBody>?</MessageBody><Properties>EMQ_BODY:base64</Properties></Message>",
        "<Message><MessageBody/><Properties>EMQ_BODY:zip</Properties></Message>",
      })
  void whatCannotBeMeantIsRefused(String xml) {
    assertThatThrownBy(() -> read(xml)).isInstanceOf(BrokerException.class);
  }

  @FuzzTest(maxDuration = "60s")
  void requests(byte[] bytes) {
    try {
      ByteBuffer body = AlibabaSendRequest.read("t", ByteBuffer.wrap(bytes)).message().body();
      String base64 = UTF_8.decode(Base64.getEncoder().encode(body.duplicate())).toString();
      AlibabaSendRequest again =
          AlibabaSendRequest.read("t", written(new XmlMessageBody(base64, true), "", Map.of()));
      Assertions.assertEquals(body, again.message().body());
    } catch (BrokerException expected) {
      Assertions.assertNotNull(expected.getMessage());
    }
  }
}
