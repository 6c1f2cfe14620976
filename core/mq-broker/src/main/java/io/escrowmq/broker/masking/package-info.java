/**
 * Masks and withholds message bodies for operators, and audits their reads. Start with {@link
 * io.escrowmq.broker.masking.BodyAccessPolicy}.
 *
 * <p>A call that shows a body or a consumer's error to operators passes its result through {@code
 * BodyAccess} in its permission check. {@code PermissionChecker.showStep} has the rule for the
 * exceptions in a message's history.
 */
@NullMarked
package io.escrowmq.broker.masking;

import org.jspecify.annotations.NullMarked;
