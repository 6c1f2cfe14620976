package io.escrowmq.protocol.http.alibaba;

import io.escrowmq.spi.protocol.Delivery.Outcome;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The reason why the acknowledgement or decision for one receipt failed. */
public record ReceiptFault(String receipt, String code, String message) {

  static final String RECEIPT = "ReceiptHandle";

  /** The error code for a receipt whose lease has expired or whose message no longer exists. */
  public static final String GONE = "MessageNotExist";

  private static final String INVALID_RECEIPT = "ReceiptHandleError";

  /**
   * Returns the faults among the outcomes.
   *
   * @param outcomes one for each receipt, in the same order
   */
  public static List<ReceiptFault> of(List<String> receipts, List<Outcome> outcomes) {
    List<ReceiptFault> faults = new ArrayList<>();
    for (int i = 0; i < receipts.size(); i++) {
      String receipt = receipts.get(i);
      switch (outcomes.get(i)) {
        case DONE -> {
          // No fault.
        }
        case STALE ->
            faults.add(
                new ReceiptFault(
                    receipt, GONE, "The lease has expired: the message will be redelivered."));
        case UNKNOWN -> faults.add(unknown(receipt));
      }
    }
    return faults;
  }

  /**
   * Returns the fault for a receipt that is malformed, or that this server did not issue to the
   * caller's group.
   */
  static ReceiptFault unknown(String receipt) {
    return new ReceiptFault(
        receipt, INVALID_RECEIPT, "No message was delivered here with this receipt.");
  }

  /** Parses the receipts in a request. */
  public static List<String> receipts(ByteBuffer xml) {
    List<String> receipts = FlatXml.read("ReceiptHandles", xml).only(Set.of(RECEIPT)).all(RECEIPT);
    if (receipts.isEmpty()) {
      throw FlatXml.refused("The body has no '" + RECEIPT + "'");
    }
    return receipts;
  }

  /** Serializes the faults as the XML response. Receipts that succeeded are not listed. */
  public static byte[] answer(List<ReceiptFault> faults) {
    XmlDocumentWriter xml = new XmlDocumentWriter("Errors");
    for (ReceiptFault fault : faults) {
      xml.begin(AlibabaError.ERROR);
      xml.text("ErrorCode", fault.code());
      xml.text("ErrorMessage", fault.message());
      xml.text(RECEIPT, fault.receipt());
      xml.end(AlibabaError.ERROR);
    }
    return xml.done();
  }
}
