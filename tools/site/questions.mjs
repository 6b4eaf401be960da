// Searches that a new reader wrote, word for word, each with the page that answers it. If one fails, correct the search
// or the page, and leave the question as it is.
export const QUESTIONS = [
  ['reconcile options', 'functions/concordat.reconcile.html'],
  ['custom merge function', 'documents/docs_guides_custom-rules.html'],
  ['How do I run a node inside my existing Node.js service?', 'documents/docs_tutorials_embedding.html'],
  ['postgres connection', 'documents/docs_guides_read-files.html'],
  ['How do I ignore rounding differences of one cent?', 'documents/docs_reference_schema.html'],
  ['Can I add a column after we go live?', 'documents/docs_guides_members.html'],
  ['does it work with require or in the browser', 'documents/docs_reference_library.html'],
  ['docker kubernetes deploy', 'documents/docs_guides_kubernetes.html'],
  ['firewall ports TLS', 'documents/docs_guides_links.html'],
  ['What happens if one bank is offline during a run?', 'documents/docs_guides_run-a-node.html'],
  ['rotate signing key', 'documents/docs_guides_rotate-keys.html'],
  ['Can we keep our private keys in an HSM?', 'documents/docs_guides_hardware-token.html'],
  ['prometheus metrics alerts', 'documents/docs_guides_monitor-a-node.html'],
  ['Why is my reconciliation stuck?', 'documents/docs_guides_runbook.html'],
  ['backup and restore', 'documents/docs_guides_runbook.html'],
  ['How do we add a new bank or kick one out?', 'documents/docs_guides_members.html'],
  ['What can the other banks see of our customer data?', 'documents/docs_explanation_privacy.html'],
  ['GDPR delete personal data', 'documents/docs_explanation_privacy.html'],
  ['benchmark million rows', 'documents/docs_explanation_costs.html'],
  ['How can an auditor check the result without running a node?', 'documents/docs_guides_receipts.html'],
];
