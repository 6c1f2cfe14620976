package io.escrowmq.spi.protocol.testkit;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;

/**
 * A running server that requires authentication, has the default limits, and creates topics and
 * groups on first use. Thread-safe.
 */
public interface ServerUnderTest extends AutoCloseable {

  /**
   * Returns the address of the listener with the given role; see {@code ProtocolServer.endpoints}.
   */
  InetSocketAddress address(String role);

  /** Returns the login of a user with all permissions. */
  Login administrator();

  @Override
  void close();

  /** A server that all suites share. */
  interface Shared extends ServerUnderTest {

    /**
     * Adds a user.
     *
     * @param rights the user's permissions, as a map from resource to action in the notation that
     *     operators use, for example {@code Topic:orders} to {@code Pub}
     */
    void addUser(Login login, Map<String, String> rights);

    /**
     * Returns the number of messages that are visible to consumers of the topic, or 0 if the topic
     * does not exist.
     */
    long messages(String topic);

    /**
     * Returns the protocols that send and receive on this server in addition to those under test.
     */
    default List<ProtocolUnderTest> others() {
      return List.of();
    }
  }

  /** A server that may be killed. Acknowledged messages are still present after a restart. */
  interface Mortal extends ServerUnderTest {

    /** Kills the server immediately, as in a crash, and waits until it has exited. */
    void kill();

    /**
     * Shuts the server down gracefully, so that it completes accepted requests, and waits until it
     * has exited.
     */
    void stop();

    /** Restarts the server on the same data. */
    void restart();
  }

  /** A factory for servers. */
  interface Source {

    /** Starts a server that all suites share. */
    Shared shared(List<ProtocolUnderTest> protocols);

    /** Starts a server that may be killed. */
    Mortal mortal(List<ProtocolUnderTest> protocols);
  }
}
