package io.escrowmq.certificates;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/**
 * A self-signed certificate and its key, which provide encryption but no authentication. Its few
 * fields are encoded here (RFC 5280, in DER), because the first gRPC connection with TLS waits for
 * the certificate on an event loop: in a new JVM, this class needs 0.4 processor seconds, and
 * Bouncy Castle's {@code JcaX509v3CertificateBuilder} needs 1.2 to 1.5.
 */
public record SelfSignedCertificate(X509Certificate certificate, PrivateKey key) {

  private static final Duration VALID = Duration.ofDays(3650);
  private static final Duration CLOCK_SKEW = Duration.ofDays(1);
  private static final DateTimeFormatter UNTIL_2049 =
      DateTimeFormatter.ofPattern("yyMMddHHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final DateTimeFormatter LATER =
      DateTimeFormatter.ofPattern("yyyyMMddHHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
  private static final Instant IN_2050 = Instant.parse("2050-01-01T00:00:00Z");

  private static final int INTEGER = 0x02;
  private static final int BIT_STRING = 0x03;
  private static final int OBJECT_ID = 0x06;
  private static final int UTF8_TEXT = 0x0C;
  private static final int SHORT_TIME = 0x17;
  private static final int LONG_TIME = 0x18;
  private static final int SEQUENCE = 0x30;
  private static final int SET = 0x31;
  private static final int VERSION = 0xA0;
  private static final int LONG_LENGTH = 0x80;

  /** 1.2.840.10045.4.3.2, ecdsa-with-SHA256. */
  private static final byte[] ECDSA_WITH_SHA256 = {
    0x2A, (byte) 0x86, 0x48, (byte) 0xCE, 0x3D, 0x04, 0x03, 0x02
  };

  /** 2.5.4.3, the common name. */
  private static final byte[] COMMON_NAME = {0x55, 0x04, 0x03};

  /** Creates a key pair and a certificate for the given server name. */
  public static SelfSignedCertificate create(String name, long nowMs)
      throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(new ECGenParameterSpec("secp256r1"));
    KeyPair pair = generator.generateKeyPair();
    byte[] algorithm = der(SEQUENCE, der(OBJECT_ID, ECDSA_WITH_SHA256));
    byte[] subject =
        der(
            SEQUENCE,
            der(
                SET,
                der(SEQUENCE, der(OBJECT_ID, COMMON_NAME), der(UTF8_TEXT, name.getBytes(UTF_8)))));
    Instant now = Instant.ofEpochMilli(nowMs);
    byte[] body =
        der(
            SEQUENCE,
            der(VERSION, der(INTEGER, new byte[] {2})),
            der(INTEGER, BigInteger.valueOf(nowMs).toByteArray()),
            algorithm,
            subject,
            der(SEQUENCE, time(now.minus(CLOCK_SKEW)), time(now.plus(VALID))),
            subject,
            pair.getPublic().getEncoded());
    Signature signature = Signature.getInstance("SHA256withECDSA");
    signature.initSign(pair.getPrivate());
    signature.update(body);
    byte[] whole =
        der(SEQUENCE, body, algorithm, der(BIT_STRING, new byte[] {0}, signature.sign()));
    X509Certificate certificate =
        (X509Certificate)
            CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(whole));
    return new SelfSignedCertificate(certificate, pair.getPrivate());
  }

  private static byte[] time(Instant instant) {
    return instant.isBefore(IN_2050)
        ? der(SHORT_TIME, UNTIL_2049.format(instant).getBytes(UTF_8))
        : der(LONG_TIME, LATER.format(instant).getBytes(UTF_8));
  }

  /** Encodes a DER value of the given type from its parts. */
  private static byte[] der(int type, byte[]... parts) {
    ByteArrayOutputStream content = new ByteArrayOutputStream();
    for (byte[] part : parts) {
      content.writeBytes(part);
    }
    ByteArrayOutputStream value = new ByteArrayOutputStream();
    value.write(type);
    int length = content.size();
    if (length < LONG_LENGTH) {
      value.write(length);
    } else {
      byte[] digits = BigInteger.valueOf(length).toByteArray();
      int from = digits[0] == 0 ? 1 : 0;
      value.write(LONG_LENGTH | (digits.length - from));
      value.write(digits, from, digits.length - from);
    }
    value.writeBytes(content.toByteArray());
    return value.toByteArray();
  }
}
