package io.escrowmq.spi.protocol.security;

import java.text.Normalizer;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Builds the names of operators who log in through LDAP or OpenID Connect: {@code sso/} followed by
 * the account's name in lower case. Audit records and the four-eyes rule use these names.
 */
public final class ExternalNames {

  /**
   * The prefix of every external name. Such a name cannot collide with a local user's name, which
   * cannot contain a slash.
   */
  public static final String PREFIX = "sso/";

  /** The maximum number of characters in an account's name. */
  public static final int MAX_ACCOUNT_LENGTH = 120;

  private static final Pattern BLANKS = Pattern.compile("\\p{Z}+");

  /**
   * The characters that an account name must not contain: invisible characters, and the comma,
   * which separates the name from the address in audit records.
   */
  private static final Pattern FORBIDDEN = Pattern.compile("[\\p{C},]");

  private ExternalNames() {}

  /**
   * Returns the name of an account, which is the same for all spellings that differ only in case,
   * blanks or Unicode form. Empty if the account's name is blank, is too long, or contains a comma
   * or an invisible character.
   */
  public static Optional<String> of(String account) {
    String lower = Normalizer.normalize(account, Normalizer.Form.NFKC).toLowerCase(Locale.ROOT);
    String name =
        BLANKS.matcher(Normalizer.normalize(lower, Normalizer.Form.NFKC)).replaceAll(" ").strip();
    return name.isEmpty() || name.length() > MAX_ACCOUNT_LENGTH || FORBIDDEN.matcher(name).find()
        ? Optional.empty()
        : Optional.of(PREFIX + name);
  }

  /** Whether the name has the prefix of external names. */
  public static boolean isExternal(String name) {
    return name.startsWith(PREFIX);
  }

  /** Returns the name without the prefix of external names. */
  public static String account(String name) {
    return isExternal(name) ? name.substring(PREFIX.length()) : name;
  }

  /**
   * Whether two operators' names may belong to one person, so that the four-eyes rule must count
   * them once. {@code sso/ann} matches the local user {@code Ann} and {@code sso/ann@bank.example};
   * two local users match only if their names are equal.
   */
  public static boolean mayBeSamePerson(String one, String other) {
    if (!isExternal(one) && !isExternal(other)) {
      return one.equals(other);
    }
    String first = account(one).toLowerCase(Locale.ROOT);
    String second = account(other).toLowerCase(Locale.ROOT);
    return first.equals(second) || first.startsWith(second + "@") || second.startsWith(first + "@");
  }
}
