package io.escrowmq.server.login;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.function.Supplier;
import javax.net.SocketFactory;
import javax.net.ssl.SSLSocketFactory;

/**
 * Creates the TLS sockets to the directory, which trust the configured authorities. JNDI accepts
 * only the name of a factory's class and calls its {@link #getDefault}, so the instance is passed
 * in a scoped value. JNDI itself compares the certificate with the host name.
 */
public final class LdapSocketFactory extends SSLSocketFactory {

  private static final ScopedValue<LdapSocketFactory> CURRENT = ScopedValue.newInstance();

  private final SSLSocketFactory sockets;
  private final int timeoutMs;

  LdapSocketFactory(SSLSocketFactory sockets, int timeoutMs) {
    this.sockets = sockets;
    this.timeoutMs = timeoutMs;
  }

  /**
   * Returns the factory whose {@link #call} is running on this thread. JNDI calls this method by
   * reflection.
   */
  public static SocketFactory getDefault() {
    return CURRENT.get();
  }

  /** Runs directory operations whose connections use this factory. */
  <T> T call(Supplier<T> operations) {
    return ScopedValue.where(CURRENT, this).call(operations::get);
  }

  @Override
  public Socket createSocket() throws IOException {
    return sockets.createSocket();
  }

  /** Sets a timeout, because JNDI has none for the handshake of StartTLS. */
  @Override
  public Socket createSocket(Socket plain, String host, int port, boolean autoClose)
      throws IOException {
    plain.setSoTimeout(timeoutMs);
    return sockets.createSocket(plain, host, port, autoClose);
  }

  @Override
  public Socket createSocket(String host, int port) throws IOException {
    return sockets.createSocket(host, port);
  }

  @Override
  public Socket createSocket(String host, int port, InetAddress local, int localPort)
      throws IOException {
    return sockets.createSocket(host, port, local, localPort);
  }

  @Override
  public Socket createSocket(InetAddress host, int port) throws IOException {
    return sockets.createSocket(host, port);
  }

  @Override
  public Socket createSocket(InetAddress host, int port, InetAddress local, int localPort)
      throws IOException {
    return sockets.createSocket(host, port, local, localPort);
  }

  @Override
  public String[] getDefaultCipherSuites() {
    return sockets.getDefaultCipherSuites();
  }

  @Override
  public String[] getSupportedCipherSuites() {
    return sockets.getSupportedCipherSuites();
  }
}
