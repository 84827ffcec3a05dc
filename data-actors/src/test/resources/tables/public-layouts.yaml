# Column layouts of public data sets, each with the task it is commonly used for. Only names, order, types, classes
# and approximate lengths follow the originals; all rows are invented. PublicLayout describes the keys.
#
# A column is a generator, or a YAML list of generators. Dots nest fields. A column that starts with $ is not written.
#   en|question|words|foreign|maths|code|zh|zhwords N   text with a median of N characters, and at most about 2,500
#   word, uuid, url, hash LENGTH, date PATTERN, counter FIRST, int MIN MAX, float MIN MAX DECIMALS, boolean SHARE
#   oneof a*3|b             a class, with optional weights      format a{G}b     a constant or a template
#   copy COLUMN             another column's value              span COLUMN N    about N characters of it
#   map COLUMN a=x|b=y      a name for each of its values       per COLUMN G     one G for each of its values
#   when COLUMN a|b G       empty for its other values          like COLUMN en   a text of similar length
#   run N G                 shared by about N consecutive rows  pool N G         one of N values
#   empty|missing SHARE G   sometimes "" or null                either SHARE G or G
#   list|lines MIN MAX G    distinct values, as a list or as lines of text
#   messages ROLE_KEY TEXT_KEY USER ASSISTANT MAX_EXCHANGES en|zh [COLUMN_WITH_THE_FIRST_MESSAGE]

- name: stanfordnlp/imdb
  task: sentiment of a review
  kind: QUESTIONS
  prompt: [text]
  answers: [label]
  classLabels: [label]
  columns:
    text: en 970
    label: oneof neg|pos

- name: GLUE SST-2
  task: sentiment of a phrase
  kind: QUESTIONS
  prompt: [sentence]
  answers: [label]
  classLabels: [label]
  columns:
    sentence: words 42
    label: oneof negative*4|positive*5
    idx: counter 0

- name: DBpedia 14
  task: class of an article
  kind: QUESTIONS
  prompt: [content]
  optional: [title]
  answers: [label]
  classLabels: [label]
  columns:
    label: oneof Company|EducationalInstitution|Artist|Athlete|OfficeHolder|MeanOfTransportation|Building|NaturalPlace|
      Village|Animal|Plant|Album|Film|WrittenWork
    title: words 18
    content: en 270

- name: Yahoo! Answers Topics
  task: topic of a question
  kind: QUESTIONS
  prompt: [question_title]
  optional: [question_content, best_answer]
  answers: [topic]
  classLabels: [topic]
  columns:
    id: counter 0
    topic: oneof Society & Culture|Science & Mathematics|Health|Education & Reference|Computers & Internet|Sports|
      Business & Finance|Entertainment & Music|Family & Relationships|Politics & Government
    question_title: question 55
    question_content: empty 0.45 en 190
    best_answer: empty 0.02 en 260

- name: AG News (Kaggle CSV)
  task: topic of a news item
  kind: QUESTIONS
  prompt: [Description]
  optional: [Title]
  answers: [Class Index]
  columns:
    Class Index: int 1 4
    Title: words 41
    Description: en 185

- name: Twitter US Airline Sentiment (Kaggle CSV)
  task: sentiment of a tweet
  kind: QUESTIONS
  prompt: [text]
  optional: [airline]
  answers: [airline_sentiment]
  columns:
    tweet_id: int 567000000000000000 571000000000000000
    airline_sentiment: oneof negative*12|neutral*4|positive*3
    airline_sentiment_confidence: either 0.7 float 1 1 1 or float 0.33 0.72 4
    negativereason: when airline_sentiment negative oneof Customer Service Issue*6|Late Flight*3|Can't Tell*2| Cancelled
      Flight*2|Lost Luggage|Bad Flight|Flight Booking Problems|longlines
    negativereason_confidence: when airline_sentiment negative float 0.3 1 4
    airline: oneof United*7|US Airways*6|American*5|Southwest*5|Delta*4|Virgin America
    airline_sentiment_gold: missing 0.997 copy airline_sentiment
    name: format {word}{int 1 99}
    negativereason_gold: missing 0.997 copy negativereason
    retweet_count: either 0.95 int 0 0 or int 1 4
    text: format @{copy airline} {en 90}
    tweet_coord: missing 0.93 format [{float 25 48 6}, {float -122 -71 6}]
    tweet_created: date yyyy-MM-dd HH:mm:ss -0800
    tweet_location: missing 0.32 pool 300 words 13
    user_timezone: missing 0.33 pool 15 words 20

- name: Disaster Tweets (Kaggle CSV)
  task: whether a tweet reports a disaster
  kind: QUESTIONS
  prompt: [text]
  optional: [keyword, location]
  answers: [target]
  columns:
    id: counter 1
    keyword: missing 0.01 run 34 word
    location: missing 0.33 words 13
    text: either 0.5 en 95 or format {en 70} {url}
    target: int 0 1

- name: GLUE MRPC
  task: whether two sentences are paraphrases
  kind: QUESTIONS
  prompt: [sentence1, sentence2]
  answers: [label]
  classLabels: [label]
  columns:
    sentence1: en 115
    sentence2: like sentence1 en
    label: oneof not_equivalent|equivalent*2
    idx: counter 0

- name: GLUE STS-B
  task: similarity score of two sentences
  kind: QUESTIONS
  prompt: [sentence1, sentence2]
  answers: [label]
  columns:
    sentence1: en 50
    sentence2: like sentence1 en
    label: float 0 5 1
    idx: counter 0

- name: GoEmotions (simplified)
  task: all emotions of a comment
  kind: QUESTIONS
  prompt: [text]
  answers: [labels]
  classLabels: [labels]
  columns:
    text: en 65
    labels: list 1 2 oneof admiration*3|amusement|anger|annoyance|approval*2|caring|confusion|curiosity|desire|
      disappointment|disapproval|disgust|embarrassment|excitement|fear|gratitude*2|grief|joy|love|nervousness|
      optimism|pride|realization|relief|remorse|sadness|surprise|neutral*12
    id: hash 7

- name: rajpurkar/squad
  task: answer a question from a passage
  kind: QUESTIONS
  prompt: [context, question]
  optional: [title]
  answers: [answers.text]
  columns:
    id: hash 24
    title: run 50 format {word}_{word}
    context: run 5 en 700
    question: question 57
    answers.text: [span context 16]
    answers.answer_start: [int 0 700]

- name: google/boolq
  task: answer yes or no from a passage
  kind: QUESTIONS
  prompt: [question, passage]
  answers: [answer]
  columns:
    question: words 43
    answer: boolean 0.62
    passage: en 510

- name: RACE
  task: letter of the right choice about an article
  kind: QUESTIONS
  prompt: [article, question, options]
  answers: [answer]
  columns:
    example_id: run 4 format high{int 1 24000}.txt
    article: per example_id en 1600
    answer: oneof A|B|C|D
    question: question 52
    options: list 4 4 words 32

- name: CNN/DailyMail
  task: summarise an article
  kind: QUESTIONS
  prompt: [article]
  answers: [highlights]
  columns:
    article: en 3600
    highlights: en 280
    id: hash 40

- name: BillSum
  task: summarise a bill
  kind: QUESTIONS
  prompt: [text]
  optional: [title]
  answers: [summary]
  columns:
    text: en 9000
    summary: en 1050
    title: words 100

- name: knkarthick/dialogsum
  task: summarise a dialogue
  kind: QUESTIONS
  prompt: [dialogue]
  optional: [topic]
  answers: [summary]
  columns:
    id: format train_{counter 0}
    dialogue: 'lines 2 8 format #Person1#: {question 55} #Person2#: {en 65}'
    summary: en 125
    topic: pool 700 words 14

- name: OPUS Books en-fr
  task: translate, in the order of the columns
  kind: QUESTIONS
  prompt: [translation.en]
  answers: [translation.fr]
  columns:
    id: format {counter 0}
    translation.en: en 100
    translation.fr: like translation.en foreign

- name: allenai/common_gen
  task: write a sentence with the given concepts
  kind: QUESTIONS
  prompt: [concepts]
  answers: [target]
  columns:
    concept_set_idx: run 2 counter 0
    concepts: per concept_set_idx list 3 5 word
    target: en 52

- name: MBPP
  task: write a function from its description
  kind: QUESTIONS
  prompt: [text]
  optional: [test_list, test_setup_code, challenge_test_list]
  answers: [code]
  columns:
    task_id: counter 601
    text: en 76
    code: code 155
    test_list: list 3 3 format assert {word}_{word}([{int 0 99}, {int 0 99}, {int 0 99}], "{word}") == {int 0 999}
    test_setup_code: empty 0.995 code 150
    challenge_test_list: []

- name: b-mc2/sql-create-context
  task: write a query from a question and a schema
  kind: QUESTIONS
  prompt: [question, context]
  answers: [answer]
  columns:
    answer: format SELECT {word} FROM table_{int 1 99999} WHERE {word} = "{words 16}"
    question: question 62
    context: format CREATE TABLE table_{int 1 99999} ({word} VARCHAR, {word} {oneof VARCHAR|INTEGER})

- name: ise-uiuc/Magicoder-OSS-Instruct-75K
  task: solve a programming problem
  kind: QUESTIONS
  prompt: [problem]
  optional: [lang]
  answers: [solution]
  columns:
    lang: oneof python*8|cpp|java|typescript|shell|csharp|rust|php|swift
    raw_index: int 0 150000
    index: int 0 40000
    seed: code 260
    openai_fingerprint: pool 1 format fp_{hash 10}
    problem: en 1100
    solution: format {code 650} {en 300}

- name: MATH (competition_math)
  task: solve a competition problem
  kind: QUESTIONS
  prompt: [problem]
  optional: [level, type]
  answers: [solution]
  columns:
    problem: maths 170
    level: format Level {int 1 5}
    type: oneof Algebra*2|Counting & Probability|Geometry|Intermediate Algebra|Number Theory|Prealgebra|Precalculus
    solution: maths 440

- name: tatsu-lab/alpaca
  task: follow an instruction
  kind: QUESTIONS
  prompt: [instruction, input]
  answers: [output]
  columns:
    instruction: en 57
    input: empty 0.6 en 45
    output: en 210
    text: 'format {pool 1 en 130} ### Instruction: {copy instruction} ### Input: {copy input} ### Response: {copy
      output}'

- name: databricks/databricks-dolly-15k
  task: follow an instruction
  kind: QUESTIONS
  prompt: [instruction, context]
  optional: [category]
  answers: [response]
  columns:
    instruction: question 56
    context: when category closed_qa|information_extraction|summarization en 900
    response: en 220
    category: oneof open_qa*5|general_qa*3|classification*3|closed_qa*2|brainstorming*2|information_extraction*2|
      summarization*2|creative_writing

- name: garage-bAInd/Open-Platypus
  task: follow an instruction
  kind: QUESTIONS
  prompt: [instruction]
  optional: [input]
  answers: [output]
  columns:
    input: empty 0.8 pool 2 en 40
    output: maths 450
    instruction: en 330
    data_source: oneof MATH/PRM-800K*12|reclor*4|airoboros*3|scienceqa|leetcode_ne|guanaco|ARB|scibench|theoremqa

- name: Bitext Customer Support
  task: reply to a customer
  kind: QUESTIONS
  prompt: [instruction]
  optional: [category, intent]
  answers: [response]
  columns:
    flags: oneof BL*5|BLQ*3|BIL*2|BLM|BILQ|BLQZ|BLZ|BKL|BCL|BLMQ|BEL|B
    instruction: words 46
    category: per intent pool 11 word
    intent: pool 27 format {word}_{word}
    response: en 560

- name: HuggingFaceH4/ultrachat_200k
  task: continue a conversation
  kind: CONVERSATIONS
  columns:
    prompt: en 350
    prompt_id: hash 64
    messages: messages role content user assistant 4 en prompt

- name: HuggingFaceH4/no_robots
  task: continue a conversation
  kind: CONVERSATIONS
  columns:
    prompt: en 220
    prompt_id: hash 64
    messages: messages role content user assistant 1 en prompt
    category: oneof Generation*12|Open QA*3|Brainstorm*3|Chat*2|Rewrite*2|Summarize|Coding|Classify|Closed QA|Extract

- name: mlabonne/FineTome-100k
  task: continue a conversation
  kind: CONVERSATIONS
  columns:
    conversations: messages from value human gpt 2 en
    source: pool 6 format {word}-{word}
    score: float 3.7 5.2 6

- name: Anthropic/hh-rlhf
  task: prefer the better end of a dialogue
  kind: PAIRS
  columns:
    $start: question 110
    chosen: "format \n\nHuman: {copy $start}\n\nAssistant: {en 260}"
    rejected: "format \n\nHuman: {copy $start}\n\nAssistant: {en 240}"

- name: HuggingFaceFW/fineweb
  task: pretrain on web pages
  kind: DOCUMENTS
  prompt: [text]
  columns:
    text: en 1800
    id: format <urn:uuid:{uuid}>
    dump: pool 8 format CC-MAIN-{int 2013 2023}-{int 10 51}
    url: url
    date: date yyyy-MM-dd'T'HH:mm:ss'Z'
    file_path: format s3://example/crawl-data/{copy dump}/segments/{int 1300000000000 1700000000000}/warc/{hash 50}.gz
    language: format en
    language_score: float 0.65 1 6
    token_count: int 50 2000

- name: Wikipedia
  task: pretrain on articles
  kind: DOCUMENTS
  prompt: [text]
  optional: [title]
  columns:
    id: format {int 12 70000000}
    url: url
    title: words 19
    text: en 1700

- name: allenai/c4
  task: pretrain on web pages
  kind: DOCUMENTS
  prompt: [text]
  columns:
    text: en 1200
    timestamp: date yyyy-MM-dd'T'HH:mm:ss'Z'
    url: url

- name: CLUE TNEWS
  task: topic of a Chinese headline
  kind: QUESTIONS
  prompt: [sentence]
  optional: [keywords]
  answers: [label, label_desc]
  columns:
    label: oneof 100|101|102|103|104|106|107|108|109|110|112|113|114|115|116
    label_desc: map label 100=news_story|101=news_culture|102=news_entertainment|103=news_sports|104=news_finance|
      106=news_house|107=news_car|108=news_edu|109=news_tech|110=news_military|112=news_travel|113=news_world|
      114=news_stock|115=news_agriculture|116=news_game
    sentence: zh 22
    keywords: empty 0.3 format {zhwords 3},{zhwords 3},{zhwords 4},{zhwords 3}

- name: CLUE AFQMC
  task: whether two Chinese questions mean the same
  kind: QUESTIONS
  prompt: [sentence1, sentence2]
  answers: [label]
  classLabels: [label]
  columns:
    sentence1: zhwords 12
    sentence2: zhwords 12
    label: oneof 0*7|1*3
    idx: counter 0

- name: online_shopping_10_cats
  task: sentiment of a Chinese review
  kind: QUESTIONS
  prompt: [review]
  optional: [cat]
  answers: [label]
  columns:
    cat: oneof 书籍*4|平板*9|手机*2|水果*9|洗发水*9|热水器|蒙牛*2|衣服*9|计算机*4|酒店*9
    label: int 0 1
    review: zh 40

- name: C-Eval
  task: letter of the right choice in a Chinese examination
  kind: QUESTIONS
  prompt: [question, A, B, C, D]
  answers: [answer]
  columns:
    id: counter 0
    question: zh 42
    A: zhwords 9
    B: like A zhwords
    C: like A zhwords
    D: like A zhwords
    answer: oneof A|B|C|D
    explanation: empty 1 zh 100

- name: AdvertiseGen
  task: write a Chinese advertisement from attributes
  kind: QUESTIONS
  prompt: [content]
  answers: [summary]
  columns:
    content: format {pool 1 zhwords 2}#{pool 3 zhwords 2}*{pool 9 zhwords 2}#{zhwords 3}*{zhwords 3}#{zhwords 20}
    summary: zh 105

- name: BelleGroup/train_0.5M_CN
  task: follow a Chinese instruction
  kind: QUESTIONS
  prompt: [instruction]
  optional: [input]
  answers: [output]
  columns:
    instruction: zh 48
    input: empty 1 zh 20
    output: zh 110

- name: YeungNLP/firefly-train-1.1M
  task: follow a Chinese instruction
  kind: QUESTIONS
  prompt: [input]
  optional: [kind]
  answers: [target]
  columns:
    kind: oneof BELLE*8|NLI|Summary|Couplet|MusicComment|NER|KeywordRecognition|TextCorrection|SentimentAnalyze|
      ProductDesc|Cot|OpenQA|AncientPoem|TextMatching|MRC|Translation
    input: zh 55
    target: zh 70

- name: PolyAI/banking77
  task: intent of a request, among 77 (the class names are invented)
  kind: QUESTIONS
  prompt: [text]
  answers: [label]
  classLabels: [label]
  columns:
    text: question 50
    label: pool 77 format {word}_{word}_{word}

- name: Amazon Fine Food Reviews (Kaggle CSV)
  task: rating of a review
  kind: QUESTIONS
  prompt: [Text]
  optional: [Summary]
  answers: [Score]
  columns:
    Id: counter 1
    ProductId: run 7 format B00{hash 7}
    UserId: format A{hash 13}
    ProfileName: words 12
    HelpfulnessNumerator: either 0.55 int 0 0 or int 1 5
    HelpfulnessDenominator: either 0.8 copy HelpfulnessNumerator or int 5 12
    Score: either 0.64 int 5 5 or int 1 4
    Time: int 940000000 1351000000
    Summary: words 21
    Text: en 320

- name: SMS Spam Collection (Kaggle CSV)
  task: whether a message is spam
  kind: QUESTIONS
  prompt: [v2]
  answers: [v1]
  columns:
    v1: oneof ham*13|spam*2
    v2: en 65
    "Unnamed: 2": missing 0.99 words 40
    "Unnamed: 3": missing 0.998 words 25
    "Unnamed: 4": missing 0.999 words 15

- name: stanfordnlp/snli
  task: relation of a hypothesis to a premise
  kind: QUESTIONS
  prompt: [premise, hypothesis]
  answers: [label]
  classLabels: [label]
  columns:
    premise: run 3 en 62
    hypothesis: en 35
    label: missing 0.002 oneof entailment|neutral|contradiction

- name: Quora Question Pairs (Kaggle CSV)
  task: whether two questions are duplicates
  kind: QUESTIONS
  prompt: [question1, question2]
  answers: [is_duplicate]
  columns:
    id: counter 0
    qid1: int 1 537000
    qid2: int 2 537000
    question1: question 53
    question2: question 53
    is_duplicate: either 0.63 int 0 0 or int 1 1

- name: MedQuAD (Kaggle CSV)
  task: answer a medical question
  kind: QUESTIONS
  prompt: [question]
  optional: [focus_area]
  answers: [answer]
  columns:
    question: format {words 18} {copy focus_area} ?
    answer: en 900
    source: oneof GHR*8|GARD*8|NIDDK*2|NINDS*2|MPlusHealthTopics|NIHSeniorHealth|CancerGov|NHLBI|CDC
    focus_area: run 4 words 24

- name: tau/commonsense_qa
  task: letter of the right choice
  kind: QUESTIONS
  prompt: [question, choices.text]
  optional: [choices.label, question_concept]
  answers: [answerKey]
  columns:
    id: hash 32
    question: question 66
    question_concept: span question 8
    choices.label: [format A, format B, format C, format D, format E]
    choices.text: list 5 5 words 10
    answerKey: oneof A|B|C|D|E

- name: cais/mmlu
  task: letter of the right choice
  kind: QUESTIONS
  prompt: [question, choices]
  optional: [subject]
  answers: [answer]
  classLabels: [answer]
  columns:
    question: question 160
    subject: pool 57 format {word}_{word}
    choices: list 4 4 words 32
    answer: oneof A|B|C|D

- name: WMT16 de-en
  task: translate, in the order of the columns
  kind: QUESTIONS
  prompt: [translation.de]
  answers: [translation.en]
  columns:
    translation.de: foreign 140
    translation.en: like translation.de en

- name: E2E NLG
  task: describe a record
  kind: QUESTIONS
  prompt: [meaning_representation]
  answers: [human_reference]
  columns:
    meaning_representation: run 3 format name[{pool 30 words 12}], food[{pool 7 word}], priceRange[{pool 6 words 10}],
      area[{pool 2 word}], near[{pool 19 words 14}]
    human_reference: en 108

- name: openai/gsm8k
  task: solve a word problem
  kind: QUESTIONS
  prompt: [question]
  answers: [answer]
  columns:
    question: format {maths 170} {question 50}
    answer: 'format {maths 250} #### {int 1 900}'

- name: meta-math/MetaMathQA
  task: solve a rephrased problem
  kind: QUESTIONS
  prompt: [query]
  answers: [response]
  columns:
    type: oneof GSM_AnsAug*5|GSM_Rephrased*5|GSM_SV*3|GSM_FOBAR*3|MATH_AnsAug*5|MATH_Rephrased*3|MATH_SV|MATH_FOBAR
    query: either 0.4 copy original_question or maths 220
    original_question: maths 190
    response: maths 450

- name: Open-Orca/OpenOrca
  task: follow an instruction
  kind: QUESTIONS
  prompt: [question]
  optional: [system_prompt]
  answers: [response]
  columns:
    id: format {oneof t0*5|flan*4|niv|cot}.{int 1 2000000}
    system_prompt: empty 0.1 pool 16 en 150
    question: en 600
    response: en 350

- name: HuggingFaceH4/ultrafeedback_binarized
  task: prefer the better reply
  kind: PAIRS
  columns:
    prompt: en 380
    prompt_id: hash 64
    chosen: messages role content user assistant 1 en prompt
    rejected: messages role content user assistant 1 en prompt
    messages: copy chosen
    score_chosen: float 7 10 0
    score_rejected: float 2 7 0

- name: Intel/orca_dpo_pairs
  task: prefer the better reply
  kind: PAIRS
  columns:
    system: empty 0.1 pool 16 en 150
    question: en 550
    chosen: en 450
    rejected: en 750

- name: bigcode/the-stack-smol
  task: pretrain on source files
  kind: DOCUMENTS
  prompt: [content]
  columns:
    content: code 1900
    avg_line_length: float 10 60 6
    max_line_length: int 30 300
    alphanum_fraction: float 0.4 0.8 6
    licenses: [oneof MIT*6|Apache-2.0*3|BSD-3-Clause]
    repository_name: format {word}/{word}-{word}
    path: format {word}/{word}/{word}.{copy lang}
    size: int 100 30000
    lang: pool 30 word

- name: EdinburghNLP/xsum
  task: summarise an article in a sentence
  kind: QUESTIONS
  prompt: [document]
  answers: [summary]
  columns:
    document: en 1800
    summary: en 122
    id: format {int 10000000 41000000}

- name: CMRC 2018
  task: answer a Chinese question from a passage
  kind: QUESTIONS
  prompt: [context, question]
  answers: [answers.text]
  columns:
    id: format TRAIN_{counter 0}_QUERY_{int 0 4}
    context: run 4 zh 460
    question: format {zhwords 14}？
    answers.text: [span context 10]
    answers.answer_start: [int 0 450]

- name: Chinese Medical Dialogue Data
  task: answer a patient's question in Chinese
  kind: QUESTIONS
  prompt: [ask]
  optional: [title, department]
  answers: [answer]
  columns:
    department: pool 15 format {zhwords 3}科
    title: zhwords 15
    ask: zh 65
    answer: zh 150

- name: WuDaoCorpora
  task: pretrain on Chinese web pages
  kind: DOCUMENTS
  prompt: [content]
  optional: [title]
  columns:
    id: counter 1
    uniqueKey: hash 32
    titleUkey: hash 32
    dataType: pool 12 zhwords 2
    title: zhwords 20
    content: zh 800

- name: SVAMP
  task: solve a word problem whose numbers are in its body
  kind: QUESTIONS
  prompt: [Body, Question]
  answers: [Answer]
  columns:
    ID: format chal-{counter 1}
    Body: maths 120
    Question: question 45
    Equation: format ( ( {int 1 99}.0 - {int 1 99}.0 ) + {int 1 99}.0 )
    Answer: int 1 900
    Type: oneof Subtraction*5|Addition*2|Common-Division*2|Multiplication
    question_concat: format {copy Body} {copy Question}

- name: ASDiv
  task: solve a word problem whose numbers are in its body
  kind: QUESTIONS
  prompt: [body, question]
  answers: [answer]
  columns:
    $result: int 1 900
    body: maths 110
    question: question 45
    solution_type: oneof Addition|Subtraction|Sum|Multiplication|Common-Division
    answer: format {copy $result} ({word})
    formula: format {int 1 99}+{int 1 99}={copy $result}

- name: MathQA
  task: letter of the right result
  kind: QUESTIONS
  prompt: [Problem, options]
  answers: [correct]
  columns:
    Problem: maths 170
    Rationale: maths 220
    options: format a ) {int 1 99} , b ) {int 1 99} , c ) {int 1 99} , d ) {int 1 99} , e ) {int 1 99}
    correct: oneof a|b|c|d|e
    annotated_formula: format divide(multiply({int 1 99}, {int 1 99}), add({int 1 99}, const_1))
    linear_formula: format multiply(n0,n{int 1 9})|add(n{int 1 9},const_{int 1 99})|divide(#0,#1)

- name: DeepScaleR
  task: result of a competition problem
  kind: QUESTIONS
  prompt: [problem]
  answers: [answer, solution]
  columns:
    problem: maths 200
    answer: int 1 900
    solution: maths 600

- name: FreedomIntelligence/medical-o1-reasoning-SFT
  task: answer a medical question
  kind: QUESTIONS
  prompt: [Question]
  answers: [Response]
  columns:
    Question: question 260
    Complex_CoT: en 1800
    Response: en 600

- name: starmpcc/Asclepius-Synthetic-Clinical-Notes
  task: answer a question about a clinical note
  kind: QUESTIONS
  prompt: [note, question]
  answers: [answer]
  columns:
    patient_id: counter 0
    note: en 1800
    question: question 120
    answer: en 400
    task: oneof Paraphrasing|Summarization|Question Answering|Relation Extraction

- name: PubMedQA (original JSON)
  task: answer yes, no or maybe from an abstract
  kind: QUESTIONS
  prompt: [QUESTION, CONTEXTS]
  optional: [MESHES]
  answers: [final_decision]
  columns:
    QUESTION: question 90
    CONTEXTS: [en 300, en 400, en 500]
    LABELS: [oneof BACKGROUND|OBJECTIVE|PURPOSE, oneof METHODS|DESIGN, format RESULTS]
    MESHES: list 5 12 words 14
    YEAR: int 1995 2017
    reasoning_required_pred: either 0.7 copy final_decision or oneof yes|no|maybe
    reasoning_free_pred: either 0.85 copy final_decision or oneof yes|no|maybe
    final_decision: oneof yes*5|no*3|maybe
    LONG_ANSWER: en 260

- name: qiaojin/PubMedQA
  task: answer yes, no or maybe from an abstract
  kind: QUESTIONS
  prompt: [question, context.contexts]
  optional: [context.meshes]
  answers: [final_decision]
  columns:
    pubid: int 10000000 29000000
    question: question 90
    context.contexts: [en 300, en 400, en 500]
    context.labels: [oneof BACKGROUND|OBJECTIVE|PURPOSE, oneof METHODS|DESIGN, format RESULTS]
    context.meshes: list 5 12 words 14
    context.reasoning_required_pred: [copy final_decision]
    long_answer: en 260
    final_decision: oneof yes*5|no*3|maybe

- name: chinese-poetry (Tang)
  task: write a poem for a title, or a title for a poem
  kind: QUESTIONS
  answers: [paragraphs, title]
  columns:
    author: run 12 zhwords 3
    paragraphs: list 2 4 format {zhwords 5}，{zhwords 5}。
    tags: missing 0.93 list 1 3 pool 12 zhwords 3
    title: zhwords 7
    id: uuid

- name: HWU64
  task: intent of an utterance
  kind: QUESTIONS
  prompt: [answer_from_anno]
  answers: [intent]
  columns:
    answerid: counter 1
    scenario: oneof alarm|audio|calendar|email|iot|lists|music|play|transport|weather
    intent: either 0.3 format query or format {per scenario word}{oneof up|down|off}
    answer_from_anno: words 35

- name: MASSIVE
  task: intent of an utterance
  kind: QUESTIONS
  prompt: [utt]
  answers: [intent]
  columns:
    id: format {counter 0}
    locale: format en-US
    partition: oneof train*7|dev|test*2
    scenario: oneof alarm|audio|calendar|email|iot|lists|music|play|transport|weather
    intent: format {copy scenario}_{oneof set|query|remove}
    utt: words 35
    annot_utt: 'format {copy utt} [{pool 9 word} : {word}]'
    worker_id: format {int 0 600}

- name: TREC
  task: type of a question
  kind: QUESTIONS
  prompt: [text]
  answers: [coarse_label, fine_label]
  columns:
    text: question 50
    coarse_label: oneof ABBR|ENTY|DESC|HUM|LOC|NUM
    fine_label: format {copy coarse_label}:{oneof one|two|other}
