package io.escrowmq.archive;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.Bucket;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/** A bucket in memory whose requests a test can fail, block or falsify. */
public final class FaultyBucket implements Bucket {

  static final Runnable NO_FAULT = () -> {};
  static final Runnable OUTAGE =
      () -> {
        throw ArchiveException.unavailable("the bucket is away", "Wait.", null);
      };

  final Map<String, byte[]> objects = new ConcurrentSkipListMap<>();
  final Map<String, ObjectLock> locks = new ConcurrentHashMap<>();
  final AtomicLong readBytes = new AtomicLong();
  final AtomicLong writtenBytes = new AtomicLong();
  volatile Runnable beforeRequest = NO_FAULT;
  volatile Consumer<String> duringPut = _ -> {};
  volatile Consumer<String> duringGet = _ -> {};
  volatile Consumer<String> afterPut = _ -> {};

  @Override
  public StoredObject putAfter(
      CompletableFuture<?> precondition, String name, byte[] content, ObjectLock lock) {
    beforeRequest.run();
    duringPut.accept(name);
    precondition.join();
    objects.put(name, content.clone());
    locks.put(name, lock);
    writtenBytes.addAndGet(content.length);
    afterPut.accept(name);
    return new StoredObject(name, "", content.length);
  }

  @Override
  public byte[] get(StoredObject object, long position, int length) {
    beforeRequest.run();
    duringGet.accept(object.name());
    byte[] content = objects.get(object.name());
    if (content == null || position + length > content.length) {
      throw ArchiveException.damaged(object.name(), "is missing", null);
    }
    readBytes.addAndGet(length);
    return Arrays.copyOfRange(content, (int) position, (int) position + length);
  }

  @Override
  public void delete(StoredObject object) {
    beforeRequest.run();
    objects.remove(object.name());
  }

  @Override
  public List<StoredObject> list(String folder) {
    beforeRequest.run();
    return names(folder).stream()
        .map(name -> new StoredObject(name, "", objects.get(name).length))
        .toList();
  }

  List<String> names(String folder) {
    return objects.keySet().stream().filter(name -> name.startsWith(folder)).toList();
  }

  public boolean isReachable() {
    return !beforeRequest.equals(OUTAGE);
  }

  public void setReachable(boolean reachable) {
    beforeRequest = reachable ? NO_FAULT : OUTAGE;
  }

  void flipByte(String name) {
    objects.get(name)[3] ^= 1;
  }

  @Override
  public void close() {}
}
