/**
 * Tunes the local search for whole questions, error messages and names from code.
 *
 * VitePress sends the functions in `miniSearch` to the browser as source text, so they cannot use
 * anything else in this file.
 */

/**
 * Returns each name both whole and in parts, so that `wait_for_idle` finds `waitForIdle`. A query,
 * which has no `field`, also gets the documentation's words for those of the user.
 */
function splitIntoTerms(text, field) {
  const synonymsByWord = {
    limits: 'limitations?|caveats?|drawbacks?|restrictions?|known issues|production.ready',
    'not supported': 'unsupported',
    install: 'get(ting)? started|quick ?start|installation|download',
    alternatives: 'vs|versus|comparison',
    performance: 'benchmarks?|throughput|how fast',
    produce: 'publish|send|emit',
    consume: 'subscribe|receive',
    message: 'events?|payloads?',
    expect: 'assert|verify',
    delete: 'remove|purge|wipe',
    reset: 'clean ?up|clear',
    setting: 'config|configuration|propert(y|ies)',
    authentication: 'auth|login|credentials',
    tls: 'ssl',
    console: 'ui|gui',
    commands: 'cli',
    faults: 'chaos|toxiproxy',
    go: 'golang',
    net: 'dotnet|c#|csharp',
    java: 'kotlin|scala|jvm',
    'node.js': 'nodejs|javascript',
    kubernetes: 'k8s',
    macos: 'mac|osx|apple',
  };
  let fullText = text;
  for (const [word, synonyms] of Object.entries(field ? {} : synonymsByWord)) {
    const pattern = RegExp(`(?<=^| )(${synonyms})(?=[ ?,]|$)`, 'i');
    // A page may use a synonym too, but the single words of a phrase would mislead.
    fullText = fullText.replace(pattern, (match) =>
      match.includes(' ') ? word : `${word} ${match}`,
    );
  }
  const names = fullText.replace(/&#?\w+;|['’]\w\b/g, ' ').match(/\w+(\.\w+)*/g) ?? [];
  return names.flatMap((name) => {
    const words = name.replace(/([a-z])([A-Z])/g, '$1_$2').split(/[._]/);
    const joinedName = name.replaceAll('_', '');
    // With a leading dot, the name `log.dirs` does not count as a completion of the word "log".
    const wholeName = name.includes('.') ? `.${joinedName}` : joinedName;
    return [...new Set([wholeName, ...joinedName.split('.'), ...words])];
  });
}

/** Drops stop words, and removes endings so that "retries" finds "retry". */
function normalizeTerm(term) {
  const stopWords = `a an and are as at be by can could do does for from has have how i if in into
    is it its me my of on or ottla should so that the their there this to use using want was we
    what when where which why will with you your`;
  const word = term.toLowerCase();
  if (stopWords.split(/\s+/).includes(word)) return null;
  const singular = word.replace(/^([a-z]{2,}[^s])s$/, '$1');
  const stem = singular.replace(/^([a-z]{4,}?)(ing|ion|ed|e)$/, '$1');
  // An ending can also change the letter before it, as in "logging" and "retried".
  return stem.replace(/([gnp])\1$/, '$1').replace(/(?<=[a-z]{3})y$/, 'i');
}

/**
 * Prefers the guides, and the top of a page to its sections. The row of a setting comes first only
 * if the query has its whole name.
 */
function weighSection(url, term, { titles: parentHeadings }) {
  const [page, anchor = ''] = url.split('#');
  const isSetting = anchor.includes('.');
  if (isSetting) return term === `.${anchor}` ? 5 : 0.15;
  const isGuide = /guides\/(?!tour)|compatibility/.test(page);
  const pageWeight = isGuide ? 1.6 : 1;
  if (parentHeadings.length === 0) return pageWeight * 1.8;
  // If a heading above has the term too, that heading introduces the subject, and this is a detail.
  const isDetail = parentHeadings.join(' ').toLowerCase().includes(term);
  return isDetail ? pageWeight * 0.6 : pageWeight;
}

/** Returns the HTML to index. VitePress creates one search result for each heading in it. */
function renderForIndex(source, page, parser) {
  // The home page and the list of pages repeat other pages, and decisions are for contributors.
  if (!/^(guides|reference)\//.test(page.relativePath)) return '';
  return parser.render(source, page).replace(/<tr id="(.+?)">/g, '<h6>$1<a href="#$1"></a></h6>');
}

export const search = {
  provider: 'local',
  options: {
    detailedView: true,
    _render: renderForIndex,
    miniSearch: {
      options: { tokenize: splitIntoTerms, processTerm: normalizeTerm },
      searchOptions: {
        boost: { title: 4, titles: 1.5, text: 1 },
        boostDocument: weighSection,
        // Nearly every page has these stems, so the other words of a query say more.
        boostTerm: (term) => (/^(kafka|broker|messag|test|work)$/.test(term) ? 0.4 : 1),
        // Only the last term can be incomplete, and short words resemble too many others.
        prefix: (_term, index, terms) => index === terms.length - 1,
        fuzzy: (term) => (term.length > 5 ? 1 : false),
        weights: { prefix: 0.2, fuzzy: 0.2 },
      },
    },
  },
};
