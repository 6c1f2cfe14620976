package io.escrowmq.server.overview;

import io.escrowmq.codec.HashFunctions;
import java.util.HexFormat;

/**
 * Derives the id of a finding from its data. The derivation must not change, because servers of
 * different releases merge their findings by id.
 */
final class FindingIds {

  private static final int ID_BYTES = 6;

  private FindingIds() {}

  /**
   * Returns the id that every broker gives to the same condition.
   *
   * @param prefix usually the code
   * @param broker empty unless each broker has its own finding
   * @param qualifier distinguishes the findings of one subject, usually by topic; may be empty
   * @param page the finding's console page
   */
  static String of(String prefix, String broker, String subject, String qualifier, String page) {
    String identity =
        String.join("\n", prefix, broker, isIdentifiedBy(page) ? page : subject, qualifier);
    return HexFormat.of().formatHex(HashFunctions.sha256(identity), 0, ID_BYTES);
  }

  /** The subjects of these pages have names that are not unique, and the page has their key. */
  private static boolean isIdentifiedBy(String page) {
    return page.startsWith(RecoveryInspection.PAGE_PREFIX)
        || page.startsWith("outboxes?open=")
        || page.startsWith("devices?open=");
  }
}
