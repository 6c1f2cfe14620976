package io.escrowmq.rehearsal.site;

import io.escrowmq.server.process.TestCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** The bank's private certificate authority. */
public final class CertificateAuthority {
  private final TestCertificates certificates;
  private int issued;

  CertificateAuthority(Path directory) throws Exception {
    certificates =
        new TestCertificates(
            Files.createDirectory(
                directory,
                PosixFilePermissions.asFileAttribute(
                    PosixFilePermissions.fromString("rwx------"))));
  }

  /**
   * Writes a new {@code tls.crt} and {@code tls.key}, and {@code ca.crt}, into a directory of the
   * machine, and returns the new certificate in PEM.
   */
  public String issue(Machine machine, String directory) throws Exception {
    issued++;
    certificates.installForAddress(machine.name() + "-" + issued, machine.address());
    String certificate = Files.readString(certificates.certificate());
    machine.write(directory + "/tls.crt", certificate);
    machine.write(directory + "/tls.key", Files.readString(certificates.key()));
    trustOn(machine, directory);
    return certificate;
  }

  void trustOn(Machine machine, String directory) throws IOException {
    machine.write(directory + "/ca.crt", Files.readString(certificates.authority()));
  }

  public SSLContext clientContext() throws IOException, GeneralSecurityException {
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    trusted.setCertificateEntry("ca", TestCertificates.certificateIn(certificates.authority()));
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, factory.getTrustManagers(), null);
    return context;
  }
}
