package io.escrowmq.storage.raft;

import io.escrowmq.storage.raft.library.MemberTls;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Signs certificates for members, in files as operators have them. */
public final class TestAuthority {

  private final X509Bundle root;
  private final Path folder;

  public TestAuthority(Path folder, String name) throws Exception {
    this.folder = Files.createDirectories(folder.resolve(name));
    this.root =
        new CertificateBuilder()
            .subject("CN=" + name)
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    Files.writeString(authority(), root.getCertificatePEM());
  }

  public Path authority() {
    return folder.resolve("authority.pem");
  }

  public Path certificate(String member) {
    return folder.resolve(member + ".pem");
  }

  public Path key(String member) {
    return folder.resolve(member + ".key");
  }

  /** Returns the TLS credentials of a member with a new certificate. */
  public MemberTls member(String name) throws Exception {
    return member(name, authority());
  }

  /** Returns the TLS credentials of a member that trusts another authority. */
  public MemberTls member(String name, Path believes) throws Exception {
    sign(name);
    return MemberTls.read(certificate(name), key(name), believes);
  }

  private void sign(String name) throws IOException, Exception {
    X509Bundle signed = new CertificateBuilder().subject("CN=" + name).buildIssuedBy(root);
    Files.writeString(certificate(name), signed.getCertificatePathPEM());
    Files.writeString(key(name), signed.getPrivateKeyPEM());
  }
}
