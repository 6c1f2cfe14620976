package io.escrowmq.samples.bank.contract;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * One transfer of money, as both services see it.
 *
 * @param id the business key; the same for every attempt to make this transfer
 * @param fromAccount account on the debit side
 * @param toAccount account on the credit side
 * @param amountCents amount in cents, positive
 */
public record Transfer(String id, int fromAccount, int toAccount, long amountCents) {
  public Transfer {
    if (id.isEmpty() || id.indexOf(' ') >= 0) {
      throw new IllegalArgumentException(
          "a transfer id must be non-empty and without spaces, got '" + id + "'");
    }
    if (amountCents <= 0) {
      throw new IllegalArgumentException(
          "transfer " + id + " moves " + amountCents + " cents; it must be more than 0");
    }
  }

  /** Encodes the message body as four words of text, so that it is readable in a console. */
  public byte[] toBody() {
    return toLine().getBytes(UTF_8);
  }

  /** Decodes a message body created by {@link #toBody()}. */
  public static Transfer fromBody(byte[] body) {
    return fromLine(new String(body, UTF_8));
  }

  /** Formats the transfer as one line of text. */
  public String toLine() {
    return id + " " + fromAccount + " " + toAccount + " " + amountCents;
  }

  /** Parses a line created by {@link #toLine()}. */
  public static Transfer fromLine(String line) {
    String[] words = line.split(" ", -1);
    if (words.length != 4) {
      throw new IllegalArgumentException("expected 'id from to cents', got '" + line + "'");
    }
    return new Transfer(
        words[0], Integer.parseInt(words[1]), Integer.parseInt(words[2]), Long.parseLong(words[3]));
  }
}
