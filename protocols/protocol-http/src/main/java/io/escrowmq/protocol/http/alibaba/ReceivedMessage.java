package io.escrowmq.protocol.http.alibaba;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A message for a consumer, or a half message for its producer.
 * @param id the message id that the producer received
 * @param receipt the receipt with which the message is acknowledged or decided
 * @param properties keyed by the names in {@link PropertyText}; empty values are omitted
 */
public record ReceivedMessage(
    String id,
    String receipt,
    String tag,
    Map<String, String> properties,
    BodyText body,
    Turn turn) {

  /**
   * The delivery history of a message. Times are in milliseconds since the epoch.
   * @param bornMs the send time
   * @param firstMs the time of the first delivery
   * @param nextMs the time of the next delivery, unless the message is settled
   * @param times the number of deliveries, including this one
   */
  public record Turn(long bornMs, long firstMs, long nextMs, int times) {}

  /**
   * Returns a copy for the producer that must decide the message.
   */
  public ReceivedMessage asHalf(String handle, long firstMs, int times) {
    Turn asked = new Turn(turn.bornMs(), firstMs, turn.nextMs(), times);
    return new ReceivedMessage(id, handle, tag, properties, body, asked);
  }

  /**
   * Serializes the response to a poll.
   */
  public static byte[] answer(List<ReceivedMessage> messages) {
    XmlWriting xml = new XmlWriting("Messages");
    messages.forEach(message -> message.write(xml));
    return xml.done();
  }

  private void write(XmlWriting xml) {
    xml.begin(SentMessage.MESSAGE);
    xml.text("MessageId", id);
    xml.text(ReceiptFault.RECEIPT, receipt);
    xml.text("MessageBodyMD5", BodyText.md5(body.text()));
    xml.text(SentMessage.BODY, body.text());
    xml.text("PublishTime", Long.toString(turn.bornMs()));
    xml.text("NextConsumeTime", Long.toString(turn.nextMs()));
    xml.text("FirstConsumeTime", Long.toString(turn.firstMs()));
    xml.text("ConsumedTimes", Integer.toString(turn.times()));
    if (!tag.isEmpty()) {
      xml.text(SentMessage.TAG, tag);
    }
    Map<String, String> all = new LinkedHashMap<>(properties);
    all.put(BodyText.ENCODING, body.base64() ? BodyText.BASE64 : "");
    String text = PropertyText.write(all);
    if (!text.isEmpty()) {
      xml.text(SentMessage.PROPERTIES, text);
    }
    xml.end(SentMessage.MESSAGE);
  }
}
