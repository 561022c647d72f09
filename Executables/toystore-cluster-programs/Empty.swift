// SwiftPM builds either one product or all of them. This empty target depends on toystore-node and toystore, so that
// tools/run can build both in one pass.
