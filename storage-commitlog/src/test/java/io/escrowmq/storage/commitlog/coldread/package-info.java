@NullMarked
package io.escrowmq.storage.commitlog.coldread;

import org.jspecify.annotations.NullMarked;
