package io.escrowmq.certificates;

import java.io.IOException;
import java.io.StringReader;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.openssl.PEMException;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.X509TrustedCertificateBlock;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;

/**
 * The blocks of a PEM file. The first use costs 0.8 processor seconds, because the JVM verifies the
 * signed jars of Bouncy Castle.
 */
record PemBlocks(List<Object> blocks) {

  static PemBlocks parse(String text) throws GeneralSecurityException {
    List<Object> blocks = new ArrayList<>();
    try (PEMParser parser = new PEMParser(new StringReader(text))) {
      for (Object block = parser.readObject(); block != null; block = parser.readObject()) {
        blocks.add(block);
      }
    } catch (IOException | IllegalArgumentException | IllegalStateException e) {
      throw new GeneralSecurityException("a PEM block of the file is incomplete or damaged", e);
    }
    return new PemBlocks(blocks);
  }

  List<X509Certificate> certificates() throws GeneralSecurityException {
    List<X509Certificate> found = new ArrayList<>();
    for (Object block : blocks) {
      Object plain =
          block instanceof X509TrustedCertificateBlock it ? it.getCertificateHolder() : block;
      if (plain instanceof X509CertificateHolder certificate) {
        found.add(new JcaX509CertificateConverter().getCertificate(certificate));
      }
    }
    return found;
  }

  /** Returns the first key without a password. */
  PrivateKey privateKey() throws GeneralSecurityException {
    for (Object block : blocks) {
      Object plain = block instanceof PEMKeyPair it ? it.getPrivateKeyInfo() : block;
      if (plain instanceof PrivateKeyInfo key) {
        try {
          return new JcaPEMKeyConverter()
              .setAlgorithmMapping(X9ObjectIdentifiers.id_ecPublicKey, "EC")
              .getPrivateKey(key);
        } catch (PEMException e) {
          throw new GeneralSecurityException("the key cannot be read: " + e.getMessage(), e);
        }
      }
    }
    throw new GeneralSecurityException(
        "there is no private key without a password in the key's file");
  }
}
