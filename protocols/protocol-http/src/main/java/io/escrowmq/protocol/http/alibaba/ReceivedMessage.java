package io.escrowmq.protocol.http.alibaba;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A message for a consumer, or a half message for its producer.
 *
 * @param id the message id that the producer received
 * @param receipt the receipt with which the message is acknowledged or decided
 * @param properties keyed by the names in {@link AlibabaPropertyCodec}; empty values are omitted
 */
public record ReceivedMessage(
    String id,
    String receipt,
    String tag,
    Map<String, String> properties,
    XmlMessageBody body,
    DeliveryTimes deliveryTimes) {

  /**
   * The delivery history of a message. Times are in milliseconds since the epoch.
   *
   * @param bornMs the send time
   * @param firstMs the time of the first delivery
   * @param nextMs the time of the next delivery, unless the message is settled
   * @param times the number of deliveries, including this one
   */
  public record DeliveryTimes(long bornMs, long firstMs, long nextMs, int times) {}

  /**
   * Returns a copy that represents a half message: its receipt is the handle with which the
   * producer commits or rolls back.
   */
  public ReceivedMessage asHalf(String handle, long firstMs, int times) {
    DeliveryTimes asked =
        new DeliveryTimes(deliveryTimes.bornMs(), firstMs, deliveryTimes.nextMs(), times);
    return new ReceivedMessage(id, handle, tag, properties, body, asked);
  }

  /** Serializes the response to a poll. */
  public static byte[] answer(List<ReceivedMessage> messages) {
    XmlDocumentWriter xml = new XmlDocumentWriter("Messages");
    messages.forEach(message -> message.write(xml));
    return xml.done();
  }

  private void write(XmlDocumentWriter xml) {
    xml.begin(AlibabaSendRequest.MESSAGE);
    xml.text("MessageId", id);
    xml.text(ReceiptFault.RECEIPT, receipt);
    xml.text("MessageBodyMD5", XmlMessageBody.md5(body.text()));
    xml.text(AlibabaSendRequest.BODY, body.text());
    xml.text("PublishTime", Long.toString(deliveryTimes.bornMs()));
    xml.text("NextConsumeTime", Long.toString(deliveryTimes.nextMs()));
    xml.text("FirstConsumeTime", Long.toString(deliveryTimes.firstMs()));
    xml.text("ConsumedTimes", Integer.toString(deliveryTimes.times()));
    if (!tag.isEmpty()) {
      xml.text(AlibabaSendRequest.TAG, tag);
    }
    Map<String, String> all = new LinkedHashMap<>(properties);
    all.put(XmlMessageBody.ENCODING, body.base64() ? XmlMessageBody.BASE64 : "");
    String text = AlibabaPropertyCodec.write(all);
    if (!text.isEmpty()) {
      xml.text(AlibabaSendRequest.PROPERTIES, text);
    }
    xml.end(AlibabaSendRequest.MESSAGE);
  }
}
