/**
 * Tunes the local search for whole questions, error messages and names from code.
 *
 * VitePress sends the functions in `miniSearch` to the browser as source text, so they cannot use
 * anything else in this file.
 */

/** Returns each name both whole and in parts, so that `wait_for_idle` finds `waitForIdle`. */
function splitIntoTerms(text) {
  const names = text.replace(/&#?\w+;|['’]\w\b/g, ' ').match(/\w+(\.\w+)*/g) ?? [];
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
  const stopWords = `a an and are as at be by can could do does for from has have how i if in into is
    it its me my of on or ottla should so that the their there this to use using want was we what
    when where which why will with you your`;
  const word = term.toLowerCase();
  if (stopWords.split(/\s+/).includes(word)) return null;
  const singular = word.replace(/^([a-z]{2,}[^s])s$/, '$1');
  return singular.replace(/^([a-z]{4,}?)(ing|ied|ed|ie|e|y)$/, '$1');
}

/**
 * Prefers the guides, and the top of a page to its sections. The row of a setting comes first only
 * if the query has its whole name.
 */
function weighSection(url, term, { titles: parentHeadings }) {
  const [page, anchor = ''] = url.split('#');
  const isSetting = anchor.includes('.');
  if (isSetting) return term === `.${anchor}` ? 5 : 0.15;
  const isHomePage = page.endsWith('/');
  if (isHomePage) return 0.5;
  // An error message matches with many terms, so troubleshooting needs no advantage.
  const isGuide = /guides\/(?!troubleshooting|tour)|compatibility/.test(page);
  const isTop = parentHeadings.length === 0;
  if (isGuide) return isTop ? 2.4 : 1.6;
  return 1;
}

/** Returns the HTML to index. VitePress creates one search result for each heading in it. */
function renderForIndex(source, page, parser) {
  if (page.relativePath.startsWith('decisions/')) return '';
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
        // Only the last term can be incomplete, and short words resemble too many others.
        prefix: (_term, index, terms) => index === terms.length - 1,
        fuzzy: (term) => (term.length > 5 ? 1 : false),
        weights: { prefix: 0.2, fuzzy: 0.2 },
      },
    },
  },
};
