package io.escrowmq.protocol.net;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.netty.channel.IoHandlerFactory;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.channel.uring.IoUring;
import io.netty.channel.uring.IoUringIoHandler;
import io.netty.channel.uring.IoUringServerSocketChannel;

/** The kernel interface through which a listener's event loops use their sockets. */
public enum Transport {

  /** epoll on Linux for x86-64 or ARM64, otherwise Java's selector. */
  AUTO,

  /** Linux's io_uring. */
  IO_URING;

  /** Returns the handlers for event loops. Throws if the machine lacks this transport. */
  IoHandlerFactory handlers() {
    return switch (this) {
      case AUTO -> Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory();
      case IO_URING -> {
        IoUring.ensureAvailability();
        yield IoUringIoHandler.newFactory();
      }
    };
  }

  /** Creates a server socket channel that matches {@link #handlers}. */
  ServerChannel newListener() {
    return switch (this) {
      case AUTO ->
          Epoll.isAvailable() ? new EpollServerSocketChannel() : new NioServerSocketChannel();
      case IO_URING -> new IoUringServerSocketChannel();
    };
  }

  /** Returns the error for a protocol whose event loops cannot use io_uring. */
  static BrokerException ioUringUnavailable(String protocol, Throwable failure) {
    Throwable cause = failure;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    return new BrokerException(
        ErrorCode.INVALID_PARAMETER,
        "escrowmq.%s.transport is io_uring, which this process cannot use: %s"
            .formatted(protocol, cause.getMessage()),
        ("Set escrowmq.%s.transport=auto. io_uring needs Linux 5.9 or newer on x86-64 or ARM64, the sysctl"
                + " kernel.io_uring_disabled=0, enough locked memory (ulimit -l), and in a"
                + " container a seccomp profile that allows the io_uring system calls")
            .formatted(protocol),
        failure);
  }
}
