package io.escrowmq.protocol.remoting.wire;

import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Principal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import javax.crypto.Mac;
import org.jspecify.annotations.Nullable;

/**
 * Verifies request signatures (Apache RocketMQ's ACL signature, identical in ACL 1.0 and 2.0). The
 * signature is the Base64-encoded HMAC-SHA1, keyed with the user's secret, of the values of all
 * header fields except the signature, sorted by field name, followed by the body. It includes no
 * timestamp or nonce, so anyone who can read a signed request can replay it.
 *
 * <p>There is one instance per connection, confined to the event loop, because the instance caches
 * the initialized MAC of the connection's user.
 */
public final class AclSignatureVerifier {
  private static final String ACCESS_KEY = "AccessKey";
  private static final String SIGNATURE = "Signature";
  private static final String ALGORITHM = "HmacSHA1";

  /** The header fields that signing adds to a request. */
  public static final Set<String> FIELDS = Set.of(ACCESS_KEY, SIGNATURE, "SecurityToken");

  /**
   * The version ordinal of release 4.9.3. Clients up to that release add the field {@link
   * #LATE_KEY_FLAG} after signing, so the signature does not cover it.
   */
  private static final int LATE_KEY_FLAG_UP_TO = 399;

  private static final String LATE_KEY_FLAG = "_UNIQUE_KEY_QUERY";

  /**
   * Zone-aware clients add this field and {@link #ZONE_MODE} after signing. A retried request
   * already has both fields when it is signed again, so a signature is accepted with or without
   * them.
   */
  private static final String ZONE_NAME = "__ZONE_NAME";

  private static final String ZONE_MODE = "__ZONE_MODE";

  private final Authority authority;
  private final StringBuilder text = new StringBuilder(512);
  private @Nullable Principal keyedFor;
  private @Nullable Mac mac;

  /** The result of verifying a request. */
  public sealed interface Signer {
    /** The request was signed by this user. */
    record Known(Principal principal) implements Signer {}

    /** The request is unsigned, or has no valid signature of a known user. */
    record Unknown(String reason) implements Signer {}
  }

  public AclSignatureVerifier(Authority authority) {
    this.authority = authority;
  }

  /** Identifies the signer of a request. The body buffer is not modified. */
  public Signer verify(RemotingCommand command, ByteBuffer body) {
    Map<String, String> fields = command.extFields();
    String name = fields.get(ACCESS_KEY);
    String signature = fields.get(SIGNATURE);
    if (name == null || signature == null) {
      return new Signer.Unknown(
          "the request is not signed, and this server requires authentication. Configure"
              + " the client with a user and secret: in Java new AclClientRPCHook(new"
              + " SessionCredentials(accessKey, secretKey)), in mqadmin conf/tools.yml");
    }
    Optional<Principal> claimed = authority.principal(name).filter(Principal::canSign);
    if (claimed.isEmpty() || !isSignedBy(claimed.get(), command, signature, body)) {
      return new Signer.Unknown(
          "the request is signed as '%s', but that user is unknown or disabled".formatted(name)
              + " or has a different secret. Check the client's access key and secret key");
    }
    return new Signer.Known(claimed.get());
  }

  private boolean isSignedBy(
      Principal principal, RemotingCommand command, String signature, ByteBuffer body) {
    Mac hmac = mac;
    if (hmac == null || keyedFor != principal) {
      hmac = principal.newMac(ALGORITHM);
      mac = hmac;
      keyedFor = principal;
    }
    byte[] given = signature.getBytes(StandardCharsets.ISO_8859_1);
    Map<String, String> fields = command.extFields();
    boolean zone = fields.containsKey(ZONE_NAME) || fields.containsKey(ZONE_MODE);
    return MessageDigest.isEqual(computeSignature(hmac, command, body, false), given)
        || (zone && MessageDigest.isEqual(computeSignature(hmac, command, body, true), given));
  }

  private byte[] computeSignature(
      Mac hmac, RemotingCommand command, ByteBuffer body, boolean withZone) {
    Map<String, String> fields = command.extFields();
    String[] names = fields.keySet().toArray(new String[0]);
    Arrays.sort(names);
    text.setLength(0);
    for (String name : names) {
      if (isSigned(name, command.version(), withZone)) {
        text.append(fields.get(name));
      }
    }
    hmac.update(text.toString().getBytes(StandardCharsets.UTF_8));
    hmac.update(body.duplicate());
    return Base64.getEncoder().encode(hmac.doFinal());
  }

  private static boolean isSigned(String field, int version, boolean withZone) {
    return switch (field) {
      case SIGNATURE -> false;
      case ZONE_NAME, ZONE_MODE -> withZone;
      case LATE_KEY_FLAG -> version > LATE_KEY_FLAG_UP_TO;
      default -> true;
    };
  }
}
