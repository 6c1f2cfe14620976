package payments;

/** The classes of the sending team. */
public interface PaymentEvents {
  record Paid(String to, long cents, String memo) {}

  record Refunded(String to, long cents) {}
}
