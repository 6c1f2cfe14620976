/*
 * Preloaded before libfaketime while ./mq release records the stores, so that epoll_wait bypasses
 * that library. A signal handler that interrupts libfaketime's epoll_wait sees the real time.
 * PostgreSQL then takes each pending timeout as expired, and ends the store's session.
 */
#include <dlfcn.h>

int epoll_wait(int descriptor, void *events, int max_events, int timeout_ms) {
  static int (*plain)(int, void *, int, int);
  if (!plain) {
    plain = dlsym(dlopen("libc.so.6", RTLD_LAZY), "epoll_wait");
  }
  return plain(descriptor, events, max_events, timeout_ms);
}
