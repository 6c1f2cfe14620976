package io.escrowmq.spi.protocol.security;

import io.escrowmq.spi.storage.Internal;
import java.text.Normalizer;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;

/**
 * Builds the names of operators who log in through LDAP or OpenID Connect: {@code sso/} followed by
 * the account's name in lower case. Audit records and the four-eyes rule use these names.
 */
@Internal
public final class ExternalNames {

  /**
   * The prefix of every external name. Such a name cannot collide with a local user's name, which
   * cannot contain a slash.
   */
  public static final String PREFIX = "sso/";

  /** The prefix of the ACL subject whose entries apply to all members of a directory group. */
  public static final String GROUP_PREFIX = "sso-group/";

  /** The maximum number of characters in the name of a group with ACL entries. */
  public static final int MAX_GROUP_LENGTH = 300;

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

  /**
   * Returns the ACL subject of a directory group. All spellings of a distinguished name have one
   * subject; other names are case-sensitive. Empty if the name is blank or too long, or has a
   * control character.
   */
  public static Optional<String> ofGroup(String group) {
    String name = distinguishedName(group).orElse(group).strip();
    return name.isEmpty()
            || name.length() > MAX_GROUP_LENGTH
            || name.chars().anyMatch(Character::isISOControl)
        ? Optional.empty()
        : Optional.of(GROUP_PREFIX + name);
  }

  /** Returns the normal form of an LDAP distinguished name, or empty if the text is not one. */
  public static Optional<String> distinguishedName(String text) {
    try {
      return Optional.of(
          new LdapName(new LdapName(text).getRdns()).toString().toLowerCase(Locale.ROOT));
    } catch (InvalidNameException | IllegalArgumentException | IndexOutOfBoundsException _) {
      // LdapName reports some malformed escapes and quotes with unchecked exceptions.
      return Optional.empty();
    }
  }

  /**
   * Returns the normal form of the ACL subject of a directory user or group; empty for any other
   * text.
   */
  public static Optional<String> subject(String text) {
    if (text.startsWith(GROUP_PREFIX)) {
      return ofGroup(text.substring(GROUP_PREFIX.length()));
    }
    return isExternal(text) ? of(account(text)) : Optional.empty();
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
