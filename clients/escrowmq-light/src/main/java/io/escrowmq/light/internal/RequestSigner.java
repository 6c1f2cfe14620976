package io.escrowmq.light.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Signs requests as RocketMQ clients do: an HMAC-SHA1, keyed with the user's secret, over the field
 * values sorted by field name and then the body. Thread-safe.
 */
public final class RequestSigner {

  private static final String ALGORITHM = "HmacSHA1";

  private final String user;
  private final SecretKeySpec key;

  public RequestSigner(String user, String secret) {
    this.user = user;
    this.key = new SecretKeySpec(secret.getBytes(UTF_8), ALGORITHM);
  }

  /** Returns the request's fields plus the user name and the signature. */
  public List<String> fieldsOf(OutboundRequest request) {
    List<String> fields = new ArrayList<>(request.fields());
    Collections.addAll(fields, "AccessKey", user);
    Map<String, String> sorted = new TreeMap<>();
    for (int i = 0; i < fields.size(); i += 2) {
      sorted.put(fields.get(i), fields.get(i + 1));
    }
    Mac mac = mac();
    mac.update(String.join("", sorted.values()).getBytes(UTF_8));
    String signature = Base64.getEncoder().encodeToString(mac.doFinal(request.body()));
    Collections.addAll(fields, "Signature", signature);
    return fields;
  }

  private Mac mac() {
    try {
      Mac mac = Mac.getInstance(ALGORITHM);
      mac.init(key);
      return mac;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime cannot sign with " + ALGORITHM, e);
    }
  }

  public String user() {
    return user;
  }
}
