/** Tests of the check-backs that go to an HTTP service or a journal table instead of a producer. */
@NullMarked
package io.escrowmq.server.checks;

import org.jspecify.annotations.NullMarked;
